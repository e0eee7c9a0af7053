//! The names of a run's nodes: `n0`, `n1`, …, or those given on the command line.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::Index;
use std::sync::Arc;

use clap::error::ErrorKind;
use clap::{ArgMatches, Args, Command, Error, FromArgMatches};
use serde::{Deserialize, Serialize, Serializer};

use crate::compact::{CollectCompact, IndexMap};
use crate::endpoint::Endpoint;
use crate::service::Service;

const MAX_NODES: usize = 1000;

/// The maximum length of a name, which must fit into the file name `<name>.log`.
const MAX_NAME_BYTES: usize = 64;

/// The names of a run's nodes, by index. Clones are cheap.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Vec<String>", into = "Vec<String>")]
pub struct NodeNames(Arc<Names>);

#[derive(Debug, PartialEq, Eq)]
struct Names {
    in_order: Vec<String>,
    indices: IndexMap<String, usize>,
    /// Whether the names are `n0`, `n1`, …, as in most runs. If so, `place` can parse a name instead of looking it up.
    are_numbered: bool,
}

impl NodeNames {
    /// `n0`, `n1`, …: Maelstrom's names for a number of nodes.
    pub fn numbered(count: usize) -> NodeNames {
        NodeNames::of((0..count).map(|node| format!("n{node}")).collect())
    }

    /// The distinct names in another tool's history. They are only printed, so any text will do, such as `host:2379`.
    pub fn imported(names: BTreeSet<String>) -> NodeNames {
        if names.is_empty() {
            return NodeNames::numbered(1);
        }
        NodeNames::of(names.into_iter().collect())
    }

    fn of(in_order: Vec<String>) -> NodeNames {
        let indices = in_order.iter().cloned().zip(0..).collect_compact();
        let are_numbered =
            (0..).zip(&in_order).all(|(index, name)| number_after('n', name) == Some(index));
        NodeNames(Arc::new(Names { in_order, indices, are_numbered }))
    }

    /// How many nodes there are: at least one.
    pub fn count(&self) -> usize {
        self.0.in_order.len()
    }

    /// The names, in order.
    pub fn iter(&self) -> impl Iterator<Item = &str> {
        self.0.in_order.iter().map(String::as_str)
    }

    /// The index of the node called `name`, if there is one.
    pub fn place(&self, name: &str) -> Option<usize> {
        if !self.0.are_numbered {
            return self.0.indices.get(name).copied();
        }
        usize::try_from(number_after('n', name)?).ok().filter(|&index| index < self.count())
    }

    /// Serialises the names as the command-line flags that produce them.
    pub fn serialize_as_flags<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let count = self.count();
        let flags = if self.0.are_numbered {
            NodeFlags { node_count: Some(count), nodes: vec![] }
        } else {
            NodeFlags { node_count: None, nodes: self.clone().into() }
        };
        flags.serialize(serializer)
    }

    /// The name of a node, a client or a service.
    pub fn of_endpoint(&self, endpoint: Endpoint) -> Cow<'_, str> {
        match endpoint {
            Endpoint::Node(node) => self[node].into(),
            Endpoint::Client(number) => format!("c{number}").into(),
            Endpoint::Service(service) => service.name().into(),
        }
    }

    /// Like [`NodeNames::of_endpoint`], but reuses the buffer `name`.
    pub fn copy_name(&self, endpoint: Endpoint, name: &mut String) {
        name.clear();
        match endpoint {
            Endpoint::Node(node) => name.push_str(&self[node]),
            Endpoint::Client(number) => name.extend(["c", itoa::Buffer::new().format(number)]),
            Endpoint::Service(service) => name.push_str(service.name()),
        }
    }

    /// The node, service or client called `name`, if there is one. A number with leading zeros, as in `c01`, doesn't
    /// name a client.
    pub fn endpoint(&self, name: &str) -> Option<Endpoint> {
        let client = || number_after('c', name).map(Endpoint::Client);
        let service = || Service::of_name(name).map(Endpoint::Service);
        self.place(name).map(Endpoint::Node).or_else(client).or_else(service)
    }
}

/// The name of a node, by index. Panics if there is no such node.
impl Index<usize> for NodeNames {
    type Output = str;

    fn index(&self, node: usize) -> &str {
        &self.0.in_order[node]
    }
}

/// Fails if a name is invalid or repeated, or if there are no names or too many.
impl TryFrom<Vec<String>> for NodeNames {
    type Error = String;

    fn try_from(names: Vec<String>) -> Result<NodeNames, String> {
        if !(1..=MAX_NODES).contains(&names.len()) {
            return Err(format!("a cluster has 1 to {MAX_NODES} nodes, not {}", names.len()));
        }
        names.iter().try_for_each(|name| check(name))?;
        let nodes = NodeNames::of(names);
        // Names that differ only in case would share a log file on some file systems.
        let lower: BTreeSet<String> = nodes.iter().map(str::to_ascii_lowercase).collect_compact();
        if lower.len() < nodes.count() {
            return Err("two nodes have the same name (names are case-insensitive)".into());
        }
        Ok(nodes)
    }
}

impl From<NodeNames> for Vec<String> {
    fn from(nodes: NodeNames) -> Vec<String> {
        nodes.0.in_order.clone()
    }
}

fn check(name: &str) -> Result<(), String> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    let starts_well = name.bytes().next().is_some_and(|byte| byte.is_ascii_alphanumeric());
    if name.is_empty() {
        Err("a node's name is empty".into())
    } else if !starts_well || !name.bytes().all(is_plain) || name.len() > MAX_NAME_BYTES {
        Err(format!(
            "a node cannot be called `{name}`: a name must start with a letter or a digit, contain only \
             ASCII letters, digits, `-`, `_` and `.`, and have at most {MAX_NAME_BYTES} characters"
        ))
    } else if number_after('c', name).is_some() {
        Err(format!("a node cannot be called `{name}`: c0, c1, … are clients"))
    } else if Service::of_name(name).is_some() {
        Err(format!("a node cannot be called `{name}`: that is the name of a service"))
    } else {
        Ok(())
    }
}

/// Parses the number in a name such as `c7` or `n12`. Rejects `c01` and `c+1`.
fn number_after(letter: char, name: &str) -> Option<u64> {
    let digits = name.strip_prefix(letter)?;
    match *digits.as_bytes() {
        [digit @ b'0'..=b'9'] => Some(u64::from(digit - b'0')),
        [b'1'..=b'9', ..] => digits.parse().ok(),
        _ => None,
    }
}

#[derive(Args, Serialize)]
#[serde(rename_all = "kebab-case")]
#[group(skip)]
struct NodeFlags {
    /// The number of nodes, named n0, n1, … [default: five nodes, n1 to n5]
    #[arg(long, value_name = "N", value_parser = count)]
    node_count: Option<usize>,

    /// The names of the nodes, separated by commas. Use this flag or --node-count, not both
    #[arg(short = 'n', long, visible_alias = "node", value_name = "NAMES", value_delimiter = ',')]
    nodes: Vec<String>,
}

impl TryFrom<NodeFlags> for NodeNames {
    type Error = String;

    fn try_from(NodeFlags { node_count, nodes }: NodeFlags) -> Result<NodeNames, String> {
        match (node_count, nodes.is_empty()) {
            (Some(_), false) => Err("--node-count and --nodes both specify the nodes: \
                                     use only one of them. To replace the nodes of a challenge or a \
                                     scenario, put --reset-nodes first"
                .into()),
            (Some(count), true) => Ok(NodeNames::numbered(count)),
            (None, false) => {
                let trimmed = nodes.iter().map(|name| name.trim().to_owned());
                NodeNames::try_from(trimmed.collect::<Vec<_>>())
            }
            // Maelstrom inherits this default from Jepsen.
            (None, true) => Ok(NodeNames::of((1..=5).map(|node| format!("n{node}")).collect())),
        }
    }
}

impl FromArgMatches for NodeNames {
    fn from_arg_matches(matches: &ArgMatches) -> Result<NodeNames, Error> {
        NodeNames::try_from(NodeFlags::from_arg_matches(matches)?)
            .map_err(|words| Error::raw(ErrorKind::ValueValidation, words))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), Error> {
        *self = NodeNames::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for NodeNames {
    fn augment_args(command: Command) -> Command {
        NodeFlags::augment_args(command)
    }

    fn augment_args_for_update(command: Command) -> Command {
        NodeFlags::augment_args_for_update(command)
    }
}

fn count(text: &str) -> Result<usize, String> {
    match text.parse() {
        Ok(count @ 1..=MAX_NODES) => Ok(count),
        _ => Err(format!("expected a number of nodes from 1 to {MAX_NODES}")),
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    #[command(no_binary_name = true, args_override_self = true)]
    struct Flags {
        #[command(flatten)]
        nodes: NodeNames,
    }

    fn names(flags: &str) -> Result<String, String> {
        let flags = Flags::try_parse_from(flags.split_whitespace());
        Ok(flags.map_err(|error| error.to_string())?.nodes.iter().collect::<Vec<_>>().join(" "))
    }

    #[test]
    fn nodes_are_numbered_from_0_or_named_or_maelstroms_five() {
        for (flags, expected) in [
            ("", "n1 n2 n3 n4 n5"),
            ("--node-count 3", "n0 n1 n2"),
            ("--node-count 3 --node-count 1", "n0"),
            ("--nodes b,a", "b a"),
            ("--node b --node a", "b a"),
            ("-n b --nodes a,x.example -n y_1", "b a x.example y_1"),
        ] {
            assert_eq!(names(flags).as_deref(), Ok(expected), "{flags}");
        }
    }

    #[test]
    fn invalid_node_names_are_rejected() {
        for (flags, reason) in [
            ("--node-count 2 --nodes a,b", "use only one of them"),
            ("--nodes a,,b", "a node's name is empty"),
            ("--nodes a,b,a", "the same name"),
            ("--nodes a,A", "the same name"),
            ("--nodes a,c0", "c0, c1, … are clients"),
            ("--nodes lin-kv", "`lin-kv`: that is the name of a service"),
            ("--nodes n0,seq-kv", "`seq-kv`: that is the name of a service"),
            ("--nodes ../etc", "`../etc`"),
            ("--nodes a/b", "`a/b`"),
            ("--nodes größe", "only ASCII letters"),
            ("--nodes .a", "must start with a letter"),
            ("--node-count 0", "from 1 to 1000"),
            ("--node-count 1001", "from 1 to 1000"),
        ] {
            let refusal = names(flags).unwrap_err();
            assert!(refusal.contains(reason), "{flags}: {refusal}");
        }
        assert!(names(&format!("--nodes {}", "x".repeat(65))).is_err());
        let many: Vec<String> = (0..1001).map(|node| format!("x{node}")).collect();
        assert!(names(&format!("--nodes {}", many.join(","))).is_err());
        // These names only resemble the name of a client or a service.
        for name in ["c", "c01", "cat", "seq-kv2"] {
            assert_eq!(names(&format!("-n {name}")).as_deref(), Ok(name));
        }
    }

    #[test]
    fn names_of_endpoints_can_be_parsed_again() {
        let nodes = NodeNames::numbered(13);
        for name in ["n0", "n12", "c7", "seq-kv", "lin-kv", "lww-kv", "lin-tso"] {
            assert_eq!(nodes.of_endpoint(nodes.endpoint(name).unwrap()), name);
        }
        for name in ["", "n", "n01", "n13", "c", "c01", "c-1", "x3", "ñ1", "c99999999999999999999"]
        {
            assert_eq!(nodes.endpoint(name), None, "{name}");
        }
    }
}
