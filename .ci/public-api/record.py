"""The record of an API: how it is made, and its text files, one for each crate.

An entry is a line with the item's kind and path, followed by its other paths and its facts:

    struct shapes::Point
        also shapes::compat::Position
        field x: i32

A public type in a private module has no path, yet programs can use its fields and methods if a
signature hands it out. Its entry is named after the item that does: `shapes::Point/Polar`.

Items that are `#[doc(hidden)]` are internal, so a new record doesn't gain any. The hidden items
and members that an earlier record lists stay in it.
"""

import re
from collections import Counter, defaultdict, deque
from collections.abc import Container
from dataclasses import dataclass
from pathlib import Path

from facts import Facts
from rustdoc import NAMESPACES, Crates, Item, ToolError

HEADER = "# The released API of this crate. Written by `.ci/api record`: see CONTRIBUTING.md.\n"


@dataclass
class Entry:
    kind: str
    paths: list[str]
    facts: list[str]

    @property
    def namespace(self) -> str:
        return NAMESPACES.get(self.kind, "type")


def type_names(entries: list[Entry]) -> dict[str, str]:
    """What signatures call each type, by its first path: its last segment, if that is unique."""
    paths = [entry.paths[0] for entry in entries if entry.namespace == "type"]
    last = {path: re.split("::|/", path)[-1] for path in paths}
    counts = Counter(last.values())
    return {path: name if counts[name] == 1 else path for path, name in last.items()}


def importable(crates: Crates) -> dict[tuple[str, str], Item]:
    """The public paths, where an alias that only renames a type counts as a path of that type."""

    def resolve(item: Item) -> Item:
        target = crates.behind_alias(item)
        # An alias cannot be called as a constructor.
        if target != item and target.kind == "struct" and crates.constructor_is_public(target):
            return item
        return target

    return {key: resolve(item) for key, item in crates.public_paths().items()}


def describe(crates: Crates, released: list[Entry]) -> list[Entry]:
    """The documented API of `crates`, and the hidden items that are `released` already."""
    documented = crates.public_paths(with_hidden=False)
    earlier = {(entry.namespace, path): entry for entry in released for path in entry.paths}
    paths: dict[Item, list[str]] = defaultdict(list)
    for key, item in importable(crates).items():
        if key in documented or key in earlier:
            paths[item].append(key[1])
    entries = {item: Entry(item.kind, _best_first(item, its), []) for item, its in paths.items()}
    hidden = {
        item
        for item, entry in entries.items()
        if not any((entry.namespace, path) in documented for path in entry.paths)
    }
    _add_unnameable_types(crates, entries, hidden, released=earlier)
    facts = Facts(crates, _names(entries))
    for item, entry in entries.items():
        before = (earlier.get((entry.namespace, path)) for path in entry.paths)
        recorded = {subject(fact) for old in before if old for fact in old.facts}
        hidden_members = {member.name for member in facts.members(item, with_hidden=True)}
        hidden_members -= {member.name for member in facts.members(item)}
        for fact in facts.of(item):
            is_hidden = item in hidden or member_name(fact) in hidden_members
            if not is_hidden or subject(fact) in recorded:
                entry.facts.append(fact)
    return sorted(entries.values(), key=lambda entry: (entry.paths[0], entry.kind))


def subject(fact: str) -> str:
    """What a fact is about: `fn new`, `field x`, `exhaustive`."""
    return fact if fact.startswith("impl ") else re.split(r"[:(<]", fact)[0]


def member_name(fact: str) -> str | None:
    """The name of the field, variant or associated item that a fact is about."""
    match = re.match(r"(?:const fn|const|field|fn|type|variant) (\w+)", fact)
    return match[1] if match else None


def _names(entries: dict[Item, Entry]) -> dict[Item, str]:
    names = type_names(list(entries.values()))
    types = {item: entry for item, entry in entries.items() if entry.namespace == "type"}
    return {item: names[entry.paths[0]] for item, entry in types.items()}


def _add_unnameable_types(
    crates: Crates,
    entries: dict[Item, Entry],
    hidden: Container[Item],
    released: Container[tuple[str, str]],
) -> None:
    facts = Facts(crates, _names(entries))
    owners = deque(sorted(entries, key=lambda item: entries[item].paths[0]))
    while owners:
        owner = owners.popleft()
        for item in facts.unnamed_types(owner):
            path = f"{entries[owner].paths[0]}/{item.name}"
            if item not in entries and (owner not in hidden or ("type", path) in released):
                entries[item] = Entry(item.kind, [path], [])
                owners.append(item)


def _best_first(item: Item, paths: list[str]) -> list[str]:
    def rank(path: str) -> tuple[bool, bool, int, str]:
        crate, *_, name = path.split("::")
        return crate != item.crate, name != item.name, path.count("::"), path

    return sorted(paths, key=rank)


def write(entries: list[Entry], folder: Path) -> None:
    texts: dict[str, str] = defaultdict(lambda: HEADER)
    for entry in entries:
        path, *others = entry.paths
        lines = [f"{entry.kind} {path}", *(f"also {other}" for other in others), *entry.facts]
        texts[path.split("::")[0]] += "\n" + "\n    ".join(lines) + "\n"
    for old in folder.glob("*.txt"):
        old.unlink()
    for crate, text in texts.items():
        (folder / f"{crate}.txt").write_text(text, encoding="utf-8")


def read(folder: Path) -> list[Entry]:
    entries: list[Entry] = []
    for file in sorted(folder.glob("*.txt")):
        for number, line in enumerate(file.read_text(encoding="utf-8").splitlines(), start=1):
            match line.split():
                case [] | ["#", *_]:
                    pass
                case [kind, path] if not line.startswith(" "):
                    entries.append(Entry(kind, [path], []))
                case ["also", path] if entries:
                    entries[-1].paths.append(path)
                case _ if entries and line.startswith(" "):
                    entries[-1].facts.append(line.strip())
                case _:
                    raise ToolError(f"{file}:{number}: expected a kind and a path, or a fact.")
    return entries
