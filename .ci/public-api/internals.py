"""Finds the internals that the next release would freeze by accident.

The inner crates exist to shorten builds, so most of their public items serve only our other
crates. A new one must be hidden, unless the documented API of an outer crate reaches it.
"""

from collections.abc import Container, Iterator

from facts import Facts, mentioned
from record import Entry, member_name
from rustdoc import Crates, Item


def exposed_internals(record: list[Entry], crates: Crates, outer: Container[str]) -> Iterator[str]:
    facts = Facts(crates, {})
    visible = crates.public_paths(with_hidden=False)
    pending = [item for (_, path), item in visible.items() if path.split("::")[0] in outer]
    reached: set[Item] = set()
    while pending:
        if (item := pending.pop()) not in reached and item.data and not item.is_hidden:
            reached.add(item)
            pending += facts.members(item) + facts.associated_types(item)
            pending += mentioned(crates, item, item.inner)

    released = {(entry.namespace, path): entry for entry in record for path in entry.paths}
    for (namespace, path), item in sorted(visible.items()):
        if item in reached or path.split("::")[0] in outer:
            continue
        if entry := released.get((namespace, path)):
            names = {member.name for member in facts.members(item)}
            new = names - {member_name(fact) for fact in entry.facts}
            yield from (f"{path}::{name}" for name in sorted(new))
        else:
            yield path
