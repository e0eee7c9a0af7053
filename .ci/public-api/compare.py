"""Finds the breaking changes between a record and the current code.

The API is compatible if every recorded path still leads to an item with all the recorded facts.
An addition that breaks programs changes a fact: `exhaustive` lists all variants or fields.

Items are matched by public path, and signatures print each type under its recorded name. So it
makes no difference where a type is defined now, or what it is called there.
"""

from collections.abc import Container, Iterator

from facts import Facts
from record import Entry, describe, importable, subject, type_names
from rustdoc import Crates, Item


def breaks(record: list[Entry], crates: Crates) -> Iterator[str]:
    current = importable(crates)
    recorded_names = type_names(record)
    names: dict[Item, str] = {}
    facts = Facts(crates, names)
    # Fills in `names`. A type without a path comes after the item that hands it out.
    for entry in sorted(record, key=lambda entry: entry.paths[0].count("/")):
        path = entry.paths[0]
        if "/" in path and (item := _find_unnameable(path, current, facts, recorded_names)):
            current["type", path] = item
        item = next(iter(_look_up(entry, current)), None)
        if item and entry.namespace == "type" and entry.kind != "type_alias":
            names.setdefault(crates.behind_alias(item), recorded_names[path])

    for entry in record:
        items = _look_up(entry, current)
        for path in entry.paths:
            if (entry.namespace, path) not in current:
                yield f"{path}: removed, or no longer public"
        if entry.namespace == "type" and len(items) > 1:
            yield f"{' and '.join(items.values())}: no longer the same type"
        for item, path in items.items():
            if item.kind == entry.kind:
                yield from (f"{path}: {change}" for change in _changes(entry.facts, facts.of(item)))
            elif item.kind == "type_alias":
                yield f"{path}: an alias cannot replace this {entry.kind}; use `pub use … as …`"
            else:
                yield f"{path}: changed from {entry.kind} to {item.kind}"


def new_closed_types(record: list[Entry], crates: Crates) -> Iterator[str]:
    """The unreleased types that could never gain a variant or a field once they are released."""
    released = {path for entry in record for path in entry.paths}
    for entry in describe(crates, record):
        path = entry.paths[0]
        # A type without a path may be a released one under a new name.
        is_new = "/" not in path and released.isdisjoint(entry.paths)
        if is_new and any(subject(fact) == "exhaustive" for fact in entry.facts):
            yield path


def _look_up(entry: Entry, current: dict[tuple[str, str], Item]) -> dict[Item, str]:
    """The items at the paths of `entry`, each with its first path. Normally there is one."""
    items: dict[Item, str] = {}
    for path in entry.paths:
        if item := current.get((entry.namespace, path)):
            items.setdefault(item, path)
    return items


def _find_unnameable(
    path: str, current: dict[tuple[str, str], Item], facts: Facts, recorded: Container[str]
) -> Item | None:
    """The type that `Owner/Name` means now: one of that name, or else one with a new name."""
    owner_path, _, name = path.rpartition("/")
    owner = current.get(("type", owner_path)) or current.get(("value", owner_path))
    candidates = facts.unnamed_types(owner) if owner else []
    same = [item for item in candidates if item.name == name]
    renamed = [item for item in candidates if f"{owner_path}/{item.name}" not in recorded]
    return next(iter(same + renamed), None)


def _changes(recorded: list[str], current: list[str]) -> Iterator[str]:
    for fact in recorded:
        if fact in current:
            continue
        about = subject(fact)
        now = next((f for f in current if subject(f) == about and f not in recorded), "")
        if about == "implements":
            if lost := _words(fact) - _words(now):
                yield f"no longer implements {', '.join(sorted(lost))}"
        elif about == "requires":
            if added := _words(now) - _words(fact):
                yield f"implementations must now define {', '.join(sorted(added))}"
        elif about == "exhaustive" and not now:
            yield "no longer exhaustive: it has a private field or #[non_exhaustive]"
        elif about == "exhaustive" and (added := _words(now) - _words(fact)):
            yield f"added {', '.join(sorted(added))} to an exhaustive type"
        elif now:
            yield f"changed\n      was: {fact}\n      now: {now}"
        else:
            yield f"removed `{fact}`"


def _words(fact: str) -> set[str]:
    """The names that a fact lists after its colon."""
    return {word.strip("{|},") for word in fact.split()[1:]} - {""}
