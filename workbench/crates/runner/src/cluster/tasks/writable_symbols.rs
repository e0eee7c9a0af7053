//! Lists the symbols of an ELF executable that the program can write to.
//!
//! `object::File` would read the names of all symbols, which are a third of the file. This reads only the few that it
//! returns.

use std::fs::File;
use std::io::{BufRead, BufReader, Seek, SeekFrom};

#[cfg(target_pointer_width = "32")]
use object::elf::FileHeader32 as Header;
#[cfg(target_pointer_width = "64")]
use object::elf::FileHeader64 as Header;
use object::elf::{SHF_WRITE, SHT_SYMTAB};
use object::read::elf::{FileHeader, SectionHeader, Sym};
use object::{NativeEndian, ReadCache};

type Elf = Header<NativeEndian>;

/// The mangled names of the symbols in writable sections. `None` if the executable has no symbol table.
pub fn writable_symbols(executable: &File) -> Option<Vec<String>> {
    let data = &ReadCache::new(executable);
    let sections = Elf::parse(data).ok()?.sections(NativeEndian, data).ok()?;
    let mut is_writable = vec![];
    for section in sections.iter() {
        // Only the loader writes to this section.
        let is_relocated = sections.section_name(NativeEndian, section) == Ok(b".data.rel.ro");
        is_writable.push(section.sh_flags(NativeEndian).contains(SHF_WRITE) && !is_relocated);
    }

    let table = sections.iter().find(|section| section.sh_type(NativeEndian) == SHT_SYMTAB)?;
    let symbols: &[<Elf as FileHeader>::Sym] = table.data_as_array(NativeEndian, data).ok()?;
    let string_table = sections.section(table.link(NativeEndian)).ok()?;
    let (start, _) = string_table.file_range(NativeEndian)?;
    symbols
        .iter()
        .filter(|symbol| {
            is_writable.get(usize::from(symbol.st_shndx(NativeEndian).0)) == Some(&true)
        })
        .map(|symbol| name_at(executable, start + u64::from(symbol.st_name(NativeEndian))))
        .collect()
}

/// Reads a name, which ends with a zero byte.
fn name_at(mut file: &File, position: u64) -> Option<String> {
    file.seek(SeekFrom::Start(position)).ok()?;
    let name = BufReader::with_capacity(256, file).split(0).next()?.ok()?;
    Some(String::from_utf8_lossy(&name).into_owned())
}
