"""Shows the contents of types that nearly every stage uses, and that Rust's own printers for lldb omit."""

from collections.abc import Iterator
from itertools import islice

import lldb  # type: ignore[import, unused-ignore]

MAX_ENTRIES = 1000
# An uninitialised variable may hold anything, so these limit the search of a tree.
MAX_HEIGHT = 10
MAX_KEYS_PER_NODE = 11


def field(value: lldb.SBValue, *names: str) -> lldb.SBValue:
    for name in names:
        value = value.GetNonSyntheticValue().GetChildMemberWithName(name)
    return value


class Container:
    """What lldb calls a synthetic children provider."""

    def __init__(self, value: lldb.SBValue, _globals: object) -> None:
        self.value = value
        self.children: list[lldb.SBValue] = []

    def num_children(self) -> int:
        return len(self.children)

    def get_child_index(self, name: str) -> int:
        names = [child.GetName() for child in self.children]
        return names.index(name) if name in names else -1

    def get_child_at_index(self, index: int) -> lldb.SBValue:
        return self.children[index]


class Mutex(Container):
    def update(self) -> None:
        self.children = [field(self.value, "__0", "data", "value")]


class BTree(Container):
    """A `BTreeMap` or a `BTreeSet`."""

    def update(self) -> None:
        self.children = []
        is_set = field(self.value, "map").IsValid()
        tree = field(self.value, "map") if is_set else self.value
        if field(tree, "length").GetValueAsUnsigned() == 0:
            return

        root = field(tree, "root", "$variants$", "$variant$", "value", "__0")
        node = field(root, "node", "pointer").Dereference()
        height = min(field(root, "height").GetValueAsUnsigned(), MAX_HEIGHT)
        for number, (leaf, index) in enumerate(
            islice(entries(node, height), MAX_ENTRIES)
        ):
            key = slot(leaf, "keys", index, f"[{number}]")
            name = f"[{key.GetSummary() or key.GetValue() or number}]"
            self.children.append(key if is_set else slot(leaf, "vals", index, name))


def entries(node: lldb.SBValue, height: int) -> Iterator[tuple[lldb.SBValue, int]]:
    """The node and the index of each entry, in order. In memory, a node's edges follow its entries."""
    length = min(field(node, "len").GetValueAsUnsigned(), MAX_KEYS_PER_NODE)
    pointer = node.GetType().GetPointerType()
    for index in range(length + 1):
        if height > 0:
            address = (
                node.GetLoadAddress()
                + node.GetByteSize()
                + index * pointer.GetByteSize()
            )
            child = node.CreateValueFromAddress("edge", address, pointer).Dereference()
            yield from entries(child, height - 1)
        if index < length:
            yield node, index


def slot(node: lldb.SBValue, array: str, index: int, name: str) -> lldb.SBValue:
    """A key or a value, without the `MaybeUninit` around it."""
    value = field(node, array).GetNonSyntheticValue().GetChildAtIndex(index)
    contents = value.GetType().GetTemplateArgumentType(0)
    return node.CreateValueFromAddress(name, value.GetLoadAddress(), contents)
