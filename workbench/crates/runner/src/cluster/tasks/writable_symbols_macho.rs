//! Lists the symbols of a Mach-O executable that the program can write to.

use std::fs::File;

use object::{Object, ObjectSection, ObjectSymbol, ReadCache, SectionKind};

/// The mangled names of the symbols in writable sections. `None` if the executable can't be parsed.
pub fn writable_symbols(executable: &File) -> Option<Vec<String>> {
    let data = ReadCache::new(executable);
    let program = object::File::parse(&data).ok()?;
    let writable: Vec<_> =
        program.sections().filter(is_writable).map(|section| section.index()).collect();
    let variables = program
        .symbols()
        .filter(|symbol| symbol.section_index().is_some_and(|index| writable.contains(&index)));
    Some(variables.filter_map(|symbol| Some(symbol.name().ok()?.to_owned())).collect())
}

fn is_writable<'a>(section: &impl ObjectSection<'a>) -> bool {
    use SectionKind::{Data, Tls, TlsVariables, UninitializedData, UninitializedTls};
    matches!(section.kind(), Data | UninitializedData | Tls | UninitializedTls | TlsVariables)
}
