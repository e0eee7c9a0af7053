"""Runs rustdoc, and finds items in its JSON by their public paths, across crates."""

import json
import os
import shutil
import subprocess
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

Json = Any

# rustdoc's JSON is unstable. https://docs.rs/rustdoc-types describes each version.
FORMAT_VERSION = 57
RUST_WITH_THAT_FORMAT = "1.95.0"

# Rust has separate namespaces: `simulate` can be both a module and a function.
NAMESPACES = {"function": "value", "constant": "value", "static": "value", "macro": "macro"}


class ToolError(Exception):
    """The API could not be read, so nothing is known about its compatibility."""


@dataclass(frozen=True)
class Item:
    """An item, identified by where it is defined. Items of dependencies have no `data`."""

    crate: str
    id: int
    kind: str = field(compare=False)
    definition: tuple[str, ...] = field(compare=False)
    data: Json = field(compare=False, repr=False)

    @property
    def name(self) -> str:
        return self.definition[-1]

    @property
    def inner(self) -> Json:
        return self.data["inner"][self.kind]

    @property
    def is_hidden(self) -> bool:
        return bool(self.data) and {"other": "#[doc(hidden)]"} in self.data["attrs"]


def document(workspace: Path, packages: Iterable[str], target: Path) -> "Crates":
    """Documents the libraries of `packages`, with all features, hidden and private items."""
    command = ["cargo", "doc", "--quiet", "--no-deps", "--lib", "--all-features"]
    command += [f"--package={package}" for package in packages]
    environment = os.environ | {
        "CARGO_TARGET_DIR": str(target),
        "RUSTDOC": str(Path(__file__).resolve().with_name("unstable-rustdoc")),
        # Without private items, rustdoc omits the impls of a public type in a private module.
        "RUSTDOCFLAGS": "-Z unstable-options --output-format json --cap-lints allow "
        "--document-hidden-items --document-private-items",
    }
    # Cargo skips a crate whose HTML is up to date, even if its JSON is missing.
    shutil.rmtree(target / "doc", ignore_errors=True)
    if subprocess.run(command, cwd=workspace, env=environment, check=False).returncode != 0:
        raise ToolError("`cargo doc` failed, see above.")
    return Crates(json.loads(file.read_bytes()) for file in sorted(target.glob("doc/*.json")))


class Crates:
    """The JSON of several crates, with the references between them resolved."""

    def __init__(self, documents: Iterable[Json]) -> None:
        self._documents: dict[str, Json] = {}
        self._definitions: dict[tuple[str, ...], tuple[str, int]] = {}
        for crate in documents:
            _check_format(crate["format_version"])
            name = crate["index"][str(crate["root"])]["name"]
            self._documents[name] = crate
            for id, summary in crate["paths"].items():
                if summary["crate_id"] == 0:
                    key = summary["kind"], *summary["path"]
                    self._definitions[key] = name, int(id)

    def item(self, crate: str, id: int) -> Item:
        """What `id` means in the JSON of `crate`. The item may be defined in another crate."""
        summary = self._documents[crate]["paths"].get(str(id))
        if summary and summary["crate_id"] != 0:
            key = summary["kind"], *summary["path"]
            if key not in self._definitions:
                return Item(crate, id, summary["kind"], tuple(summary["path"]), None)
            crate, id = self._definitions[key]
        data = self._documents[crate]["index"].get(str(id))
        definition = tuple(summary["path"]) if summary else (crate, data["name"] if data else "_")
        kind = next(iter(data["inner"])) if data else "private"
        return Item(crate, id, kind, definition, data)

    def children(self, parent: Item, ids: Iterable[int]) -> list[Item]:
        """The public ones among the fields, variants or members of `parent`."""
        items = (self.item(parent.crate, id) for id in ids)
        # Variants and members of traits have the "default" visibility: that of their parent.
        return [item for item in items if item.data["visibility"] in ("public", "default")]

    def impls(self) -> Iterator[Item]:
        """All impls, except the copies of blanket impls that rustdoc adds to every type."""
        for name, crate in self._documents.items():
            for data in crate["index"].values():
                impl = data["inner"].get("impl")
                if impl and not impl["blanket_impl"] and not impl["is_negative"]:
                    yield self.item(name, data["id"])

    def public_paths(self, *, with_hidden: bool = True) -> dict[tuple[str, str], Item]:
        """Everything that can be imported, by namespace and path. Modules are only followed."""
        paths: dict[tuple[str, str], Item] = {}

        def visit(path: str, module: Item, ancestors: set[Item]) -> None:
            for (namespace, name), item in self._exports(module, set(), with_hidden).items():
                if item.kind != "module" or not item.data:
                    paths[namespace, f"{path}::{name}"] = item
                elif item not in ancestors:
                    visit(f"{path}::{name}", item, ancestors | {item})

        for name, crate in self._documents.items():
            root = self.item(name, crate["root"])
            visit(name, root, {root})
        return paths

    def _exports(
        self, module: Item, visited: set[Item], with_hidden: bool
    ) -> dict[tuple[str, str], Item]:
        if module in visited or module.kind != "module" or not module.data:
            return {}
        named: dict[tuple[str, str], Item] = {}
        globbed: dict[tuple[str, str], Item] = {}
        for child in self.children(module, module.inner["items"]):
            if child.is_hidden and not with_hidden:
                continue
            if child.kind != "use":
                named[NAMESPACES.get(child.kind, "type"), child.name] = child
            elif child.inner["id"] is not None:
                target = self.item(module.crate, child.inner["id"])
                if child.inner["is_glob"]:
                    globbed |= self._exports(target, visited | {module}, with_hidden)
                else:
                    named[NAMESPACES.get(target.kind, "type"), child.inner["name"]] = target
        return globbed | named

    def constructor_is_public(self, struct: Item) -> bool:
        """Whether the name of `struct` is also a value, as in `Meters(1)`."""
        shape = struct.inner["kind"]
        if shape == "unit":
            return True
        return "tuple" in shape and len(self.children(struct, shape["tuple"])) == len(
            shape["tuple"]
        )

    def behind_alias(self, item: Item) -> Item:
        """`New`, given `type Old = New` or `type Old<T> = New<T>`. Otherwise the item itself."""
        if item.kind != "type_alias" or not item.data:
            return item
        path = item.inner["type"].get("resolved_path")
        if not path:
            return item
        target = self.item(item.crate, path["id"])
        passed_on = [
            {"lifetime": name} if name.startswith("'") else {"type": {"generic": name}}
            for name in (parameter["name"] for parameter in item.inner["generics"]["params"])
        ]
        arguments = path["args"]["angle_bracketed"]["args"] if path["args"] else []
        if not target.data or arguments != passed_on:
            return item
        has_all_parameters = len(arguments) == len(target.inner["generics"]["params"])
        return self.behind_alias(target) if has_all_parameters else item


def _check_format(version: int) -> None:
    if version != FORMAT_VERSION:
        raise ToolError(
            f"This rustdoc writes version {version} of its JSON format, but the check reads only "
            f"version {FORMAT_VERSION}. Use a Rust that writes it:\n\n"
            f"    rustup toolchain install {RUST_WITH_THAT_FORMAT} --profile minimal\n"
            f"    RUSTUP_TOOLCHAIN={RUST_WITH_THAT_FORMAT} .ci/api\n\n"
            "Or update FORMAT_VERSION in .ci/public-api/rustdoc.py, and run `.ci/api test`."
        )
