"""Prints types and signatures from rustdoc's JSON, much as Rust writes them.

Spellings that mean the same to a caller are printed the same: aliases and `Self` are expanded,
arguments have no names, generic parameters are named by position, and bounds go into `where`.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace

from rustdoc import Crates, Item, Json, ToolError

# The modules of the standard library whose types are clear without the module's name.
WELL_KNOWN = {
    *("borrow", "boxed", "clone", "cmp", "collections", "convert", "default", "future", "hash"),
    *("iter", "marker", "ops", "option", "panic", "path", "pin", "result", "string", "vec"),
}


def foreign_name(item: Item) -> str:
    """`Vec`, `io::Error`, `tokio::Instant`: without inner modules, which change on upgrades."""
    crate, module, *_ = item.definition
    if crate not in ("std", "core", "alloc"):
        return f"{crate}::{item.name}"
    return item.name if module in WELL_KNOWN else f"{module}::{item.name}"


def angled(parts: Iterable[str]) -> str:
    text = ", ".join(part for part in parts if part)
    return f"<{text}>" if text else ""


@dataclass(frozen=True)
class Printer:
    """Prints what is in the JSON of one crate."""

    crates: Crates
    crate: str
    names: Mapping[Item, str]
    # Collects the types that were printed although they are not in `names`.
    unnamed: list[Item]
    # What to print for `Self` and for the generic parameters in scope.
    scope: Mapping[str, str] = field(default_factory=dict)

    def with_self(self, name: str) -> "Printer":
        return replace(self, scope={**self.scope, "Self": name})

    def with_generics(self, generics: Json) -> "Printer":
        scope = dict(self.scope)
        for parameter in _explicit(generics):
            name = parameter["name"]
            choices = [f"'{c}" for c in "abcdefgh"] if name.startswith("'") else "TUVWXYZABCDEFG"
            scope[name] = next(choice for choice in choices if choice not in scope.values())
        return replace(self, scope=scope)

    def name(self, item: Item) -> str:
        if not item.data:
            return foreign_name(item)
        if item in self.names:
            return self.names[item]
        self.unnamed.append(item)
        return "::".join(item.definition)

    def parameters(self, generics: Json) -> str:
        def parameter(name: str, kind: Json) -> str:
            if "const" in kind:
                return f"const {name}: {self.type(kind['const']['type'])}"
            default = kind.get("type", {}).get("default")
            return f"{name} = {self.type(default)}" if default else name

        return angled(parameter(self.scope[p["name"]], p["kind"]) for p in _explicit(generics))

    def where(self, generics: Json) -> str:
        bounds: dict[str, list[Json]] = {}
        for parameter in _explicit(generics):
            kind = parameter["kind"]
            inline = [{"outlives": name} for name in kind.get("lifetime", {}).get("outlives", [])]
            bounds[self.scope[parameter["name"]]] = inline + kind.get("type", {}).get("bounds", [])
        for predicate in generics["where_predicates"]:
            match predicate:
                case {"bound_predicate": {"type": bounded, "bounds": more}}:
                    bounds.setdefault(self.type(bounded), []).extend(more)
                case {"lifetime_predicate": {"lifetime": name, "outlives": others}}:
                    more = [{"outlives": other} for other in others]
                    bounds.setdefault(self._lifetime(name), []).extend(more)
        clauses = [f"{name}: {self.bounds(its)}" for name, its in sorted(bounds.items()) if its]
        return f" where {', '.join(clauses)}" if clauses else ""

    def bounds(self, bounds: list[Json]) -> str:
        def bound(json: Json) -> str:
            match json:
                case {"trait_bound": {"trait": trait, "modifier": modifier}}:
                    return ("?" if modifier == "maybe" else "") + self.path(trait)
                case {"outlives": name}:
                    return self._lifetime(name)
                case {"use": captures}:
                    names = (name for capture in captures for name in capture.values())
                    return f"use<{', '.join(self.scope.get(name, name) for name in names)}>"
            raise ToolError(f"Cannot print the bound {json}.")

        return " + ".join(sorted({bound(json) for json in bounds} - {""}))

    def function(self, function: Json) -> str:
        """What follows the name of a function."""
        generics, header = function["generics"], function["header"]
        inner = self.with_generics(generics)
        qualifiers = [word for word in ("async", "unsafe") if header[f"is_{word}"]]
        signature = inner.parameters(generics) + inner._signature(function["sig"])
        return signature + inner.where(generics) + "".join(f" [{word}]" for word in qualifiers)

    def type(self, json: Json) -> str:
        match json:
            case {"resolved_path": path}:
                return self.path(path)
            case {"generic": name}:
                return self.scope.get(name, name)
            case {"primitive": name}:
                return "!" if name == "never" else str(name)
            case {"tuple": [only]}:
                return f"({self.type(only)},)"
            case {"tuple": types}:
                return f"({', '.join(map(self.type, types))})"
            case {"slice": element}:
                return f"[{self.type(element)}]"
            case {"array": {"type": element, "len": length}}:
                return f"[{self.type(element)}; {self.scope.get(length, length)}]"
            case {"borrowed_ref": {"lifetime": lifetime, "is_mutable": is_mutable, "type": to}}:
                words = [self._lifetime(lifetime), "mut" if is_mutable else "", self.type(to)]
                return "&" + " ".join(word for word in words if word)
            case {"raw_pointer": {"is_mutable": is_mutable, "type": to}}:
                return f"*{'mut' if is_mutable else 'const'} {self.type(to)}"
            case {"impl_trait": bounds}:
                return f"impl {self.bounds(bounds)}"
            case {"dyn_trait": {"traits": traits, "lifetime": lifetime}}:
                parts = [*sorted(self.path(t["trait"]) for t in traits), self._lifetime(lifetime)]
                return "dyn " + " + ".join(part for part in parts if part)
            case {"function_pointer": {"sig": signature}}:
                return f"fn{self._signature(signature)}"
            case {"qualified_path": {"self_type": owner, "name": name, "args": arguments}}:
                return f"{self.type(owner)}::{name}{self._arguments(arguments)}"
        raise ToolError(f"Cannot print the type {json}.")

    def path(self, path: Json) -> str:
        item = self.crates.behind_alias(self.crates.item(self.crate, path["id"]))
        if item.kind != "type_alias" or not item.data:
            return self.name(item) + self._arguments(path["args"])
        given = path["args"]["angle_bracketed"]["args"] if path["args"] else []
        lifetimes = (self._argument(argument) for argument in given if "lifetime" in argument)
        others = (self._argument(argument) for argument in given if "lifetime" not in argument)
        scope: dict[str, str] = {}
        alias = replace(self, crate=item.crate, scope=scope)
        for parameter in item.inner["generics"]["params"]:
            name, kind = parameter["name"], parameter["kind"]
            if "lifetime" in kind:
                scope[name] = next(lifetimes, "")
            else:
                scope[name] = next(others, "") or alias.type(kind["type"]["default"])
        return alias.type(item.inner["type"])

    def _signature(self, signature: Json) -> str:
        def argument(name: str, json: Json) -> str:
            if name != "self":
                return self.type(json)
            receiver = self.with_self("self").type(json)
            return receiver if receiver.endswith("self") else f"self: {self.type(json)}"

        inputs = ", ".join(argument(name, json) for name, json in signature["inputs"])
        return f"({inputs}){self._output(signature['output'])}"

    def _output(self, json: Json) -> str:
        return "" if json in (None, {"tuple": []}) else f" -> {self.type(json)}"

    def _arguments(self, json: Json) -> str:
        match json:
            case None:
                return ""
            case {"parenthesized": {"inputs": inputs, "output": output}}:
                return f"({', '.join(map(self.type, inputs))}){self._output(output)}"
            case {"angle_bracketed": {"args": arguments, "constraints": constraints}}:
                return angled(map(self._argument, arguments + constraints))
        raise ToolError(f"Cannot print the arguments {json}.")

    def _argument(self, json: Json) -> str:
        match json:
            case {"type": argument}:
                return self.type(argument)
            case {"lifetime": name}:
                return self._lifetime(name)
            case {"const": {"expr": value}}:
                return self.scope.get(value, value)
            case {"name": name, "binding": {"equality": term}}:
                return f"{name} = {self._argument(term)}"
            case {"name": name, "binding": {"constraint": bounds}}:
                return f"{name}: {self.bounds(bounds)}"
        raise ToolError(f"Cannot print the argument {json}.")

    def _lifetime(self, name: str | None) -> str:
        return "" if name in (None, "'_") else self.scope.get(name, name)


def _explicit(generics: Json) -> list[Json]:
    """The generic parameters, without those that rustdoc makes up for `impl Trait` arguments."""
    return [p for p in generics["params"] if not p["kind"].get("type", {}).get("is_synthetic")]
