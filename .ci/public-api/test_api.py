"""Records the crates in `fixture`, edits them, and looks at what the check reports."""

import shutil
import tempfile
import unittest
from pathlib import Path
from typing import ClassVar

import record
from compare import breaks, new_closed_types
from internals import exposed_internals
from rustdoc import Crates, ToolError, document

FIXTURE = Path(__file__).parent / "fixture"
DEPENDENCIES = {"shapes": "", "drawing": 'shapes.path = "../shapes"'}

# The text to replace, and its replacement.
Edit = tuple[str, str]


def build(workspace: Path, *edits: Edit) -> Crates:
    sources = {crate: (FIXTURE / f"{crate}.rs").read_text() for crate in DEPENDENCIES}
    for old, new in edits:
        assert any(old in source for source in sources.values()), f"no `{old}` in the fixture"
        sources = {crate: source.replace(old, new) for crate, source in sources.items()}
    (workspace / "Cargo.toml").write_text(
        f'[workspace]\nresolver = "3"\nmembers = {list(sources)}\nlints.rust.unused = "allow"'
    )
    for crate, source in sources.items():
        (workspace / crate / "src").mkdir(parents=True, exist_ok=True)
        (workspace / crate / "src/lib.rs").write_text(source)
        (workspace / crate / "Cargo.toml").write_text(
            f'[package]\nname = "{crate}"\nedition = "2024"\n[lints]\nworkspace = true\n'
            f"[dependencies]\n{DEPENDENCIES[crate]}"
        )
    return document(workspace, sources, workspace / "target")


class ApiTest(unittest.TestCase):
    workspace: ClassVar[Path]

    @classmethod
    def setUpClass(cls) -> None:
        cls.workspace = Path(tempfile.mkdtemp())
        cls.addClassCleanup(shutil.rmtree, cls.workspace)
        # The hidden function was documented when it was first released.
        first = record.describe(build(cls.workspace, ("#[doc(hidden)]", "")), released=[])
        record.write(record.describe(build(cls.workspace), first), cls.workspace)

    def breaks(self, *edits: Edit) -> list[str]:
        return list(breaks(record.read(self.workspace), build(self.workspace, *edits)))

    def assert_break(self, old: str, new: str, *messages: str) -> None:
        self.assertEqual(self.breaks((old, new)), list(messages))

    def test_additions_pass(self) -> None:
        edits = [
            ("pub struct Meters", "pub fn new() {} #[derive(Debug)] pub struct Meters"),
            ("impl Point {", "impl Point { pub fn norm(&self) {}"),
            ("pub width: u32,", "pub width: u32, pub height: u32,"),
            ("Red,", "Red, Green,"),
            ("fn draw(&self);", "fn draw(&self) {} fn fill(&self) {}"),
            ("pub fn internal", "pub const fn internal"),
        ]
        self.assertEqual(self.breaks(*edits), [])

    def test_only_new_closed_types_are_rejected(self) -> None:
        types = """pub enum Side { Left } pub struct Size { pub area: u8 } pub struct Id(u8);
            #[non_exhaustive] pub enum Fill { Solid } enum Private { One }
            pub use Length as Meters; pub struct Length"""
        crates = build(self.workspace, ("pub struct Meters", types))
        closed = new_closed_types(record.read(self.workspace), crates)
        self.assertEqual(list(closed), ["shapes::Side", "shapes::Size"])

    def test_a_new_inner_item_must_be_hidden_unless_the_outer_crate_reaches_it(self) -> None:
        items = """pub fn stray() {} #[doc(hidden)] pub fn hidden() {} pub struct Norm;
            pub struct Opposite; #[doc(hidden)] impl Meters { pub fn square_yards() {} }
            impl std::ops::Neg for plane::Point {
                type Output = Opposite; fn neg(self) -> Opposite { Opposite } }
            impl Meters { pub fn feet() {} #[doc(hidden)] pub fn yards() {} } pub struct Meters"""
        method = "impl Point { pub fn norm() -> Option<crate::Norm> { None }"
        crates = build(self.workspace, ("pub struct Meters", items), ("impl Point {", method))
        released = record.read(self.workspace)
        exposed = exposed_internals(released, crates, outer=["drawing"])
        self.assertEqual(list(exposed), ["shapes::Meters::feet", "shapes::stray"])
        self.assertNotIn("yards", str(record.describe(crates, released)))

    def test_other_spellings_of_a_signature_pass(self) -> None:
        edits = [
            ("<D: shapes::Draw>(figure: &D)", "<F>(shape: &F)"),
            ("Outcome<shapes::plane::Point>", "Result<Point, String> where F: shapes::Draw"),
            ("origin() -> Self", "origin() -> Point"),
        ]
        self.assertEqual(self.breaks(*edits), [])

    def test_moved_renamed_and_hidden_types_pass(self) -> None:
        for old_path in (
            "pub use crate::geometry::Vector as Point;",
            "pub type Point = crate::geometry::Vector;",
        ):
            modules = f"#[doc(hidden)] pub mod plane {{ {old_path} }} mod geometry {{"
            edits = [
                ("Point", "Vector"),
                ("pub mod plane {", modules),
                ("::plane::Vector", "::plane::Point"),
            ]
            with self.subTest(old_path):
                self.assertEqual(self.breaks(*edits), [])

    def test_a_type_without_a_path_can_be_moved_and_renamed(self) -> None:
        self.assertEqual(self.breaks(("private", "angles"), ("Polar", "Bearing")), [])

    def test_a_type_without_a_path_keeps_its_methods(self) -> None:
        message = "shapes::plane::Point/Polar: removed `fn turn(&mut self)`"
        self.assert_break("pub fn turn", "fn turn", message)

    def test_private_items_can_change(self) -> None:
        edits = [
            ("cache: Vec<u8>", "pixels: String"),
            ("From<Scratch>", "From<u8>"),
            ("_: Scratch", "_: u8"),
        ]
        self.assertEqual(self.breaks(*edits), [])

    def test_a_removed_reexport_fails(self) -> None:
        self.assert_break("pub use", "use", "drawing::Point: removed, or no longer public")

    def test_a_copy_cannot_replace_a_reexport(self) -> None:
        self.assertIn(
            "shapes::plane::Point and drawing::Point: no longer the same type",
            self.breaks(("pub use shapes::plane::*;", "pub struct Point { pub x: i32 }")),
        )

    def test_an_alias_cannot_replace_a_tuple_struct(self) -> None:
        self.assert_break(
            "pub struct Meters",
            "pub type Meters = Length; pub struct Length",
            "shapes::Meters: an alias cannot replace this struct; use `pub use … as …`",
        )

    def test_a_removed_method_fails(self) -> None:
        self.assert_break(
            "pub const fn origin",
            "const fn origin",
            "shapes::plane::Point: removed `const fn origin`",
            "shapes::plane::Point: removed `fn origin() -> Point`",
        )

    def test_a_changed_hidden_function_fails(self) -> None:
        message = "shapes::internal: changed\n      was: fn(u8)\n      now: fn(u16)"
        self.assert_break("_: u8", "_: u16", message)

    def test_new_hidden_items_and_members_of_hidden_types_are_not_recorded(self) -> None:
        released = record.read(self.workspace)
        edits = [
            ("pub struct Meters", "#[doc(hidden)] pub struct New; pub struct Meters"),
            ("pub mod plane {", "#[doc(hidden)] pub mod plane { pub fn new() {}"),
            ("pub use shapes", "#[doc(hidden)] pub use shapes"),
            ("impl Point {", "impl Point { pub fn norm(&self) {}"),
        ]
        self.assertEqual(record.describe(build(self.workspace, *edits), released), released)

    def test_a_stricter_bound_fails(self) -> None:
        [message] = self.breaks(("D: shapes::Draw", "D: shapes::Draw + Send"))
        self.assertIn("now: fn<T>(&T) -> Result<Point, String> where T: Draw + Send", message)

    def test_a_new_variant_fails(self) -> None:
        self.assert_break("Dot,", "Dot, Line,", "shapes::Shape: added Line to an exhaustive type")

    def test_a_new_field_of_a_variant_fails(self) -> None:
        [message] = self.breaks(("radius: u32", "radius: u32, filled: bool"))
        self.assertIn("now: variant Circle: { filled: bool, radius: u32 }", message)

    def test_a_new_public_field_fails(self) -> None:
        message = "shapes::plane::Point: added y to an exhaustive type"
        self.assert_break("pub x: i32,", "pub x: i32, pub y: i32,", message)

    def test_a_new_private_field_or_non_exhaustive_fails(self) -> None:
        message = "no longer exhaustive: it has a private field or #[non_exhaustive]"
        edits = [
            ("(pub u32)", "(pub u32, u8)"),
            ("pub enum Shape", "#[non_exhaustive] pub enum Shape"),
        ]
        expected = [f"shapes::Meters: {message}", f"shapes::Shape: {message}"]
        self.assertEqual(self.breaks(*edits), expected)

    def test_a_new_required_method_fails(self) -> None:
        message = "shapes::Draw: implementations must now define clear, fill"
        self.assert_break("fn clear(&self) {}", "fn clear(&self); fn fill(&self);", message)

    def test_a_lost_trait_fails(self) -> None:
        self.assert_break(
            "#[derive(Clone)]", "", "shapes::plane::Point: no longer implements Clone"
        )

    def test_a_lost_auto_trait_fails(self) -> None:
        self.assert_break("Vec<u8>", "*const u8", "shapes::Canvas: no longer implements Send, Sync")

    def test_an_unknown_format_is_explained(self) -> None:
        with self.assertRaisesRegex(ToolError, "writes version 1 of its JSON format"):
            Crates([{"format_version": 1}])
