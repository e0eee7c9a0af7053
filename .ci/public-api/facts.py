"""Lists what a program may rely on about an item, as facts of one line each."""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import replace

from rustdoc import Crates, Item, Json
from syntax import Printer, angled

# The compiler implements these, and stable Rust cannot name them.
UNSTABLE_TRAITS = {"Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"}


class Facts:
    """The facts about the items of `crates`. A type is printed under its name in `names`."""

    def __init__(self, crates: Crates, names: Mapping[Item, str]) -> None:
        self._crates = crates
        self._names = names
        self._impls: dict[Item, list[Item]] = defaultdict(list)
        for impl in crates.impls():
            # An impl need not be in the crate of its type, and may be for a foreign type.
            if owner := next(self._header(impl), None):
                self._impls[owner].append(impl)

    def of(self, item: Item) -> list[str]:
        return self._print(Printer(self._crates, item.crate, self._names, unnamed=[]), item)

    def unnamed_types(self, item: Item) -> list[Item]:
        """The types that appear in the facts of `item`, but not in `names`."""
        printer = Printer(self._crates, item.crate, self._names, unnamed=[])
        self._print(printer, item)
        return [other for other in printer.unnamed if other != item]

    def members(self, item: Item, *, with_hidden: bool = False) -> list[Item]:
        """The public fields, variants and associated items of `item`, except in trait impls."""
        match item.inner if item.data else None:
            case {"variants": ids} | {"items": ids} | {"kind": {"tuple": ids}}:
                members = self._crates.children(item, ids)
            case {"kind": {"plain": {"fields": ids}} | {"struct": {"fields": ids}}}:
                members = self._crates.children(item, ids)
            case _:
                members = []
        for impl in self._impls[item]:
            if not impl.inner["trait"] and (with_hidden or not impl.is_hidden):
                members += self.members(impl, with_hidden=with_hidden)
        return [member for member in members if with_hidden or not member.is_hidden]

    def associated_types(self, item: Item) -> list[Item]:
        members = (member for impl in self._impls[item] for member in self.members(impl))
        return [member for member in members if member.kind == "assoc_type"]

    def _print(self, printer: Printer, item: Item) -> list[str]:
        if not item.data:
            return [f"is: {printer.name(item)}"]
        match item.kind:
            case "function":
                return list(_member(printer, item, "fn"))
            case "constant" | "static":
                return [f"type: {printer.type(item.inner['type'])}"]
            case "struct" | "enum" | "trait" | "type_alias":
                return [*self._definition(printer, item), *self._implementations(printer, item)]
        return []

    def _definition(self, printer: Printer, item: Item) -> Iterator[str]:
        inner, generics = item.inner, item.inner["generics"]
        printer = printer.with_generics(generics)
        if parameters := printer.parameters(generics) + printer.where(generics):
            yield f"generics: {parameters.strip()}"
        if item.kind == "trait":
            yield from self._trait(printer, item)
        elif item.kind == "type_alias":
            yield f"is: {printer.type(inner['type'])}"
        else:
            arguments = angled(printer.scope[p["name"]] for p in generics["params"])
            printer = printer.with_self(printer.name(item) + arguments)
            yield from (self._struct if item.kind == "struct" else self._enum)(printer, item)

    def _struct(self, printer: Printer, item: Item) -> Iterator[str]:
        shape, fields, is_exhaustive = self._fields(printer, item)
        yield from (f"field {name}: {type}" for name, type in fields.items())
        if is_exhaustive:
            yield f"exhaustive: {_enclose(shape, list(fields))}"

    def _enum(self, printer: Printer, item: Item) -> Iterator[str]:
        variants = self._crates.children(item, item.inner["variants"])
        for variant in variants:
            shape, fields, is_exhaustive = self._fields(printer, variant)
            if not is_exhaustive:
                yield f"variant {variant.name}"
                yield from (f"field {variant.name}.{name}: {type}" for name, type in fields.items())
            elif shape == "unit":
                yield f"variant {variant.name}: unit"
            else:
                parts = [t if shape == "tuple" else f"{name}: {t}" for name, t in fields.items()]
                yield f"variant {variant.name}: {_enclose(shape, parts)}"
        if "non_exhaustive" not in item.data["attrs"]:
            # In order, because `as usize` and a derived `Ord` depend on it.
            yield f"exhaustive: {' | '.join(variant.name for variant in variants)}".strip()

    def _fields(self, printer: Printer, item: Item) -> tuple[str, dict[str, str], bool]:
        """The shape of a struct or variant, its public fields, and whether it has no others."""
        match item.inner["kind"]:
            case {"tuple": ids}:
                shape = "tuple"
            case {"plain": {"fields": ids}} | {"struct": {"fields": ids}}:
                shape = "named"
            case _:
                shape, ids = "unit", []
        public = self._crates.children(item, ids)
        fields = {field.name: printer.type(field.inner) for field in public}
        return shape, fields, len(public) == len(ids) and "non_exhaustive" not in item.data["attrs"]

    def _trait(self, printer: Printer, item: Item) -> Iterator[str]:
        yield f"supertraits: {printer.bounds(item.inner['bounds']) or 'none'}"
        if item.inner["is_dyn_compatible"]:
            yield "dyn compatible"
        members = self._crates.children(item, item.inner["items"])
        for member in members:
            yield from _member(printer, member)
        default = {"function": "has_body", "assoc_const": "value", "assoc_type": "type"}
        required = [member.name for member in members if not member.inner[default[member.kind]]]
        yield " ".join(["requires:", *sorted(required)])

    def _implementations(self, outer: Printer, item: Item) -> list[str]:
        lines: set[str] = set()
        simple_traits: set[str] = set()
        for impl in self._impls[item]:
            # Skips the likes of `impl From<Private> for Public`, which no program can use.
            if any(other != item and other not in self._names for other in self._header(impl)):
                continue
            generics, trait = impl.inner["generics"], impl.inner["trait"]
            printer = replace(outer, crate=impl.crate).with_generics(generics)
            target, where = printer.type(impl.inner["for"]), printer.where(generics)
            printer = printer.with_self(target)
            members = self._crates.children(impl, impl.inner["items"])
            is_plain = target == printer.name(item) and not where
            if not trait:
                context = "" if is_plain else f" [in {target}{where}]"
                lines |= {line + context for member in members for line in _member(printer, member)}
            elif (name := printer.path(trait)).split("::")[-1] not in UNSTABLE_TRAITS:
                types = [
                    f"{member.name} = {printer.type(member.inner['type'])}"
                    for member in members
                    if member.kind == "assoc_type"
                ]
                if is_plain and not types and " " not in name:
                    simple_traits.add(name)
                else:
                    body = f" {_enclose('named', types)}" if types else ""
                    lines.add(f"impl {name} for {target}{where}{body}")
        implements = [" ".join(["implements:", *sorted(simple_traits)])] if simple_traits else []
        return sorted(lines) + implements

    def _header(self, impl: Item) -> Iterator[Item]:
        """Our types and traits in `impl Trait for Type`, starting with those in `Type`."""
        items = mentioned(self._crates, impl, [impl.inner["for"], impl.inner["trait"]])
        return (item for item in items if item.kind != "type_alias")


def mentioned(crates: Crates, within: Item, json: Json) -> Iterator[Item]:
    """The types and traits of `crates` that a part of the JSON of `within` refers to."""
    if isinstance(json, dict):
        if "path" in json and (item := crates.item(within.crate, json["id"])).data:
            yield crates.behind_alias(item)
        json = list(json.values())
    if isinstance(json, list):
        for part in json:
            yield from mentioned(crates, within, part)


def _member(printer: Printer, item: Item, label: str = "") -> Iterator[str]:
    if item.kind == "function":
        label = label or f"fn {item.name}"
        yield label + printer.function(item.inner)
        if item.inner["header"]["is_const"]:
            yield f"const {label}"
    elif item.kind == "assoc_const":
        yield f"const {item.name}: {printer.type(item.inner['type'])}"
    else:
        generics = item.inner["generics"]
        printer = printer.with_generics(generics)
        bounds = printer.bounds(item.inner["bounds"]) or "any"
        yield f"type {item.name}{printer.parameters(generics)}: {bounds}{printer.where(generics)}"


def _enclose(shape: str, parts: list[str]) -> str:
    if shape == "named":
        return f"{{ {', '.join(sorted(parts))} }}"
    return f"({', '.join(parts)})" if shape == "tuple" else "unit"
