//! `MODULE=` means the code in that folder, even after the folder has been renamed, copied or replaced.

use crate::folder::{Folder, assert_contains};

/// A workspace with the reader's stages `first` and `second`.
fn with_two_stages() -> Folder {
    let folder = Folder::with_makefile();
    folder.write("echo/src/main.rs", "use echo::Server;\n");
    folder.write("echo/examples/simulate.rs", "");
    folder.does("make new MODULE=first FROM=echo");
    folder.does("make new MODULE=second FROM=echo");
    folder
}

#[test]
fn a_renamed_folder_is_built_as_the_package_that_it_contains() {
    let folder = with_two_stages();
    folder.shell("mv first earlier && mv second first").succeeds();
    for (stage, package) in [("earlier", "first"), ("first", "second")] {
        let started = folder.does(&format!("make simulate MODULE={stage}"));
        assert!(started.starts_with(&format!("built/simulate-{package} ")), "{started}");
        let simulation = folder.simulation(package);
        folder.shell(&format!("make test MODULE={stage}")).succeeds();
        assert_contains(&folder.called(&simulation).expect("a call"), &format!("assess {stage} "));
        assert_contains(
            &folder.called("bin/cargo").expect("a call"),
            &format!("--package {package} "),
        );
        assert_eq!(folder.workspace().own_stage_of(package), Some(stage));
    }
    folder.shell("make test").succeeds();
    assert!(!folder.called("bin/cargo").expect("calls").contains("earlier"));
}

#[test]
fn a_copied_folder_gets_a_package_name_of_its_own() {
    let folder = with_two_stages();
    let original = folder.read("first/Cargo.toml");
    for (source, copy) in [("first", "attempt"), ("echo", "my-echo")] {
        let printed =
            folder.shell(&format!("cp -r {source} {copy} && make run MODULE={copy}")).succeeds();
        assert_contains(&printed, &format!("is now called `{copy}`"));
        let started = folder.called("target/debug/workbench").expect("a run");
        assert_contains(&started, &format!("-w echo --node-count 1 --bin target/debug/{copy} "));
    }
    assert_eq!(folder.read("my-echo/src/main.rs"), "use my_echo::Server;\n");
    assert_eq!(folder.read("attempt/src/main.rs"), "use attempt::Server;\n");
    assert_eq!(folder.read("first/Cargo.toml"), original);

    let printed = folder.shell("cp -r first first.old && make run MODULE=first").succeeds();
    assert_contains(&printed, "Rename the folder first.old/");
    assert_eq!(folder.read("first.old/Cargo.toml"), original);
}

#[test]
fn a_backup_can_be_restored_and_refreshed() {
    for (stage, discard) in
        [("first", "rm -r first"), ("first", "mv first old"), ("echo", "rm -r echo")]
    {
        let folder = with_two_stages();
        folder.copy("Cargo.toml");
        folder.write(
            "Cargo.lock",
            &format!("[[package]]\nname = \"{stage}\"\n\n[[package]]\nname = \"backup\"\n"),
        );
        for step in [
            format!("cp -r {stage} backup"),
            format!("{discard} && cp -r backup {stage}"),
            format!("rm -r backup && cp -r {stage} backup"),
        ] {
            folder.shell(&format!("{step} && make run MODULE={stage}")).succeeds();
            let workspace = folder.workspace();
            for stage in workspace.stages() {
                assert_eq!(workspace.stage_crate(stage).package, stage, "after {step}");
            }
        }
        assert_eq!(folder.read(&format!("{stage}/src/main.rs")), format!("use {stage}::Server;\n"));
    }
}

#[test]
fn a_copy_does_not_take_the_name_of_another_member() {
    let folder = with_two_stages();
    folder.copy("Cargo.toml");
    folder.copy("book/tools/runs/Cargo.toml");
    folder.copy("book/tools/runs/src");
    let printed = folder.shell("cp -r first book-runs && make run MODULE=first").succeeds();
    assert_contains(&printed, "a crate of that name is in use");
}

#[test]
fn a_copy_gets_the_files_that_its_original_links_to() {
    let folder = Folder::with_makefile();
    folder.book_stage("linked", "-w shared", "echo");
    folder.write("book/stages/linked/examples/simulate.rs", "");
    folder.write("book/stages/shared.rs", "//! A workload.\n");
    folder.shell("ln -s ../shared.rs book/stages/linked/workload.rs").succeeds();
    folder.shell("cp -R book/stages/linked mine && make diff MODULE=mine").succeeds();
    assert_eq!(folder.read("mine/workload.rs"), "//! A workload.\n");
    assert!(!folder.path("mine/workload.rs").is_symlink(), "an edit must not change the original");
}

#[test]
fn a_source_file_that_an_older_one_replaces_becomes_newer_than_the_last_build() {
    let folder = with_two_stages();
    let age = "touch -t 200001010000 old.rs first/src/*.rs && touch -t 201001010000 built";
    folder.shell(&format!("{age} && make run MODULE=first")).succeeds();
    let newer = "mv old.rs first/src/lib.rs && make run MODULE=first 2>&- && find first/src -name '*.rs' -newer built";
    assert_eq!(folder.shell(newer).succeeds(), "first/src/lib.rs\n");
}

#[test]
fn a_restored_backup_becomes_newer_than_what_plain_cargo_has_built_in_between() {
    let source = "first/src/lib.rs";
    for (back_up, restore) in [
        ("mv first/src/lib.rs saved", "mv saved first/src/lib.rs"),
        ("mv first saved", "mv saved first"),
        ("cp -p first/src/lib.rs saved", "cp -p saved first/src/lib.rs"),
    ] {
        let folder = with_two_stages();
        let age = format!("touch -t 200001010000 {source} && touch -t 201001010000 built");
        folder.shell(&format!("{age} && make run MODULE=first")).succeeds();
        let newer = format!("make run MODULE=first 2>&- && find {source} -newer built");
        assert_eq!(folder.shell(&newer).succeeds(), "", "nothing has changed");
        folder.shell(&format!("{back_up} && {restore}")).succeeds();
        assert_eq!(folder.shell(&newer).succeeds(), format!("{source}\n"), "{restore}");
    }
}

#[test]
fn a_restored_file_of_a_library_becomes_newer_than_the_last_build() {
    for dep_info in ["target/debug/examples/simulate-first.d", "target/debug/first.d"] {
        let folder = with_two_stages();
        folder.write("my library/lib.rs", "");
        folder.write("my library/untouched.rs", "");
        let age = "touch -t 200001010000 old.rs my*/*.rs && touch -t 201001010000 built";
        folder.shell(&format!("{age} && make run MODULE=first")).succeeds();

        let library = folder.path("").canonicalize().unwrap().join("my\\ library");
        let library = library.display();
        folder.write(dep_info, &format!("first: {library}/lib.rs {library}/untouched.rs\n"));
        let newer = "make run MODULE=first 2>&- && find my* -name '*.rs' -newer built";
        let printed = folder.shell(&format!("mv old.rs 'my library/lib.rs' && {newer}")).succeeds();
        assert_eq!(printed, "my library/lib.rs\n", "{dep_info}");
    }
}

#[test]
fn a_saved_file_keeps_its_time() {
    let folder = with_two_stages();
    let save = "echo >new && touch -r new saved && mv new first/src/lib.rs";
    let run = "make run MODULE=first 2>&-";
    let newer = format!("{run} && {save} && {run} && find first/src/lib.rs -newer saved");
    assert_eq!(folder.shell(&newer).succeeds(), "");
}

#[test]
fn workspaces_that_share_a_target_folder_do_not_touch_each_others_files() {
    let (one, other) = (with_two_stages(), with_two_stages());
    let run = format!(
        "CARGO_TARGET_DIR='{}/shared' make run MODULE=first 2>&-",
        one.workspace().root().display()
    );
    one.shell("touch -t 200001010000 first/src/*.rs && touch -t 201001010000 built").succeeds();
    one.shell(&run).succeeds();
    other.shell(&run).succeeds();
    assert_eq!(
        one.shell(&format!("{run} && find first/src -name '*.rs' -newer built")).succeeds(),
        ""
    );
}
