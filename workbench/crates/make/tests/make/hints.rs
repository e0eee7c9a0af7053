//! The hints that `make watch` finds in a chapter.

use std::fs;

use workbench_make::Workspace;
use workbench_make::course::Course;
use workbench_make::hints::{self, Block};

use crate::folder::repository;

const CHAPTER: &str = "\
## Your turn

<details><summary>Hint 1</summary>

Keep `[1]` on
[the disk](crashes.md#the-disk).

</details>

<details><summary>Hint 2: the Rust</summary>

<!-- listing lib.rs:save
① save
-->
```rust
save();

reply();
```

</details>

<details><summary>Hint: if you miss a checkpoint</summary>

- **One leader.** Vote once.
- **A half-open link.** Step
  down.

</details>

<details><summary>Solution</summary>

The whole answer.

</details>

## Exercises

<details><summary>Hint</summary>

For an exercise.

</details>
";

fn titles(missed_checkpoint: Option<&str>) -> Vec<String> {
    hints::of_chapter(CHAPTER, missed_checkpoint).into_iter().map(|hint| hint.title).collect()
}

#[test]
fn solutions_and_the_hints_of_exercises_are_omitted() {
    assert_eq!(titles(None), ["Hint 1 of 2", "Hint 2 of 2: the Rust"]);
    assert_eq!(titles(Some("a checkpoint without a hint")), titles(None));
}

#[test]
fn the_hint_of_a_missed_checkpoint_comes_first() {
    let hints = hints::of_chapter(CHAPTER, Some("a half open link"));
    assert_eq!(hints[0].title, "Hint for the checkpoint \"A half-open link\"");
    assert_eq!(hints[0].blocks, [Block::Prose("Step down.".into())]);
    assert_eq!(hints[1..], hints::of_chapter(CHAPTER, None));
}

#[test]
fn prose_is_joined_and_code_keeps_its_lines() {
    let hints = hints::of_chapter(CHAPTER, None);
    assert_eq!(hints[0].blocks, [Block::Prose("Keep `[1]` on the disk.".into())]);
    assert_eq!(hints[1].blocks, [Block::Code("save();\n\nreply();".into())]);
}

#[test]
fn every_chapter_and_every_checkpoint_of_the_course_has_a_hint() {
    let root = repository();
    let workspace = Workspace::read(root).expect("a workspace");
    let course = Course::read(&workspace).expect("a course");
    let mut checkpoint_count = 0;
    for challenge in workspace.challenge_names() {
        let Some(step) = course.step(challenge) else { continue };
        let chapter = fs::read_to_string(root.join(&step.chapter)).expect("a chapter");
        let general_count = hints::of_chapter(&chapter, None).len();
        assert!(general_count > 0, "{} has no hint", step.chapter);

        let folder = root.join("workbench/checkpoints").join(challenge);
        for file in fs::read_dir(folder).into_iter().flatten().flatten() {
            let file = file.file_name().into_string().expect("UTF-8");
            let (_number, name) = file.trim_end_matches(".toml").split_once('-').expect("a number");
            let hints = hints::of_chapter(&chapter, Some(&name.replace('-', " ")));
            assert_eq!(hints.len(), general_count + 1, "{} has no hint for {file}", step.chapter);
            checkpoint_count += 1;
        }
    }
    assert!(checkpoint_count > 0);
}
