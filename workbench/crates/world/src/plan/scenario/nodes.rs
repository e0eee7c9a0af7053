//! Parses the nodes, links and partitions in a scenario's steps.

use std::collections::BTreeSet;

use toml::de::DeValue;

use super::entries::string;
use super::read::Reader;
use super::text::{Item, Mistake};
use crate::compact::CollectCompact;
use crate::network::partition::Partition;
use crate::text::listed;

impl Reader<'_> {
    /// Parses `"n1"`, `"n0 n2"`, `["n0", "n2"]` or `"all"`.
    pub(super) fn nodes(&self, key: &str, item: &Item) -> Result<Vec<usize>, Mistake> {
        let unfit = || {
            let what = format!("`{key}` takes nodes in quotes, as in \"n1\", \"n0 n2\" or \"all\"");
            Mistake::new(item.span(), what)
        };
        let (all, mut nodes) = (self.setting.nodes, BTreeSet::new());
        for item in item.get_ref().as_array().map_or(std::slice::from_ref(item), |list| list) {
            let names = item.get_ref().as_str().ok_or_else(unfit)?;
            for name in names.split(',').flat_map(str::split_whitespace) {
                if name == "all" && all.place(name).is_none() {
                    nodes.extend(0..all.count());
                } else {
                    nodes.insert(self.node_named(name, item)?);
                }
            }
        }
        if nodes.is_empty() { Err(unfit()) } else { Ok(nodes.into_iter().collect()) }
    }

    pub(super) fn node_named(&self, name: &str, item: &Item) -> Result<usize, Mistake> {
        let nodes = self.setting.nodes;
        nodes.place(name).ok_or_else(|| {
            let what = match name {
                "" => "a node name is missing here".to_owned(),
                name => format!("there is no node {name}"),
            };
            let there_are = listed(nodes.iter().map(str::to_owned));
            Mistake::new(item.span(), format!("{what}. Choose from: {there_are}"))
        })
    }

    /// Parses a partition: either the [links](Self::links) to cut, or `"none"`.
    pub(super) fn partition(&self, item: &Item) -> Result<Partition, Mistake> {
        // A random partition of a small cluster may cut no links, as in Maelstrom. Scenarios write that as `"none"`.
        if item.get_ref().as_str() == Some("none") {
            return Ok(Partition::blocking(self.partitions, self.setting.nodes, []));
        }
        let links = self.links("partition", item)?;
        if links.is_empty() {
            let what = "this partition cuts no node off. Write its sides, as in \"n0 | n1 n2\", or links, \
                        as in \"n0 -> n1\" for one way and \"n0 <-> n1\" for both";
            return Err(Mistake::new(item.span(), what));
        }
        Ok(Partition::blocking(self.partitions, self.setting.nodes, links))
    }

    /// Parses links, given as sides (`"n0 | n1 n2"`) or as arrows (`"n0 -> n1"`, `"n0 <-> n2"`). `item` can contain
    /// several of these, as a TOML list or separated by commas. Links from a node to itself are omitted.
    pub(super) fn links(
        &self,
        key: &str,
        item: &Item,
    ) -> Result<BTreeSet<(usize, usize)>, Mistake> {
        let texts: Vec<(&str, &Item)> = match item.get_ref() {
            DeValue::Array(list) => {
                let text = |link| string(key, link).map(|text| (text, link));
                list.iter().map(text).collect::<Result<_, _>>()?
            }
            _ => string(key, item)?.split(',').map(|link| (link, item)).collect(),
        };
        let mut pairs = vec![];
        for (text, item) in texts {
            match text.split_once("->") {
                Some((from, to)) => {
                    let (from, both) = match from.trim().strip_suffix('<') {
                        Some(from) => (from, true),
                        None => (from, false),
                    };
                    let [from, to] = [from, to].map(|name| self.node_named(name.trim(), item));
                    let (from, to) = (from?, to?);
                    pairs.push((from, to));
                    pairs.extend(both.then_some((to, from)));
                }
                None => pairs.extend(self.sides(key, text, item)?),
            }
        }
        Ok(pairs.into_iter().filter(|(from, to)| from != to).collect_compact())
    }

    /// Parses sides such as `n0 | n1 n2`, and returns every link from one side to another. `text` is a part of `item`.
    fn sides(&self, key: &str, text: &str, item: &Item) -> Result<Vec<(usize, usize)>, Mistake> {
        if text.contains(',') {
            return Err(comma_in_side(key, item));
        }

        let side_of = self.side_of_each_node(key, text, item)?;
        if let Some(node) = side_of.iter().position(Option::is_none) {
            // If the item was split at a comma, the user probably wrote something like "n0 | n1, n2".
            if string(key, item)? != text {
                return Err(comma_in_side(key, item));
            }
            let name = &self.setting.nodes[node];
            let what = format!(
                "{name} is on no side of this {key}. Name every node, or write `others` for the rest"
            );
            return Err(Mistake::new(item.span(), what));
        }

        let mut links = vec![];
        for from in 0..side_of.len() {
            for to in 0..side_of.len() {
                if side_of[from] != side_of[to] {
                    links.push((from, to));
                }
            }
        }
        Ok(links)
    }

    /// For each node, the index of the side that names it, or else of the side that says `others`.
    fn side_of_each_node(
        &self,
        key: &str,
        text: &str,
        item: &Item,
    ) -> Result<Vec<Option<usize>>, Mistake> {
        const OTHERS: &str = "others";
        let nodes = self.setting.nodes;
        let mut side_of: Vec<Option<usize>> = vec![None; nodes.count()];
        let mut side_of_others = None;
        for (side, names) in text.split('|').enumerate() {
            for name in names.split_whitespace() {
                if name == OTHERS && nodes.place(OTHERS).is_none() {
                    side_of_others = Some(side);
                    continue;
                }
                let node = self.node_named(name, item)?;
                if side_of[node].is_some() {
                    let what = format!("{name} is named twice in this {key}");
                    return Err(Mistake::new(item.span(), what));
                }
                side_of[node] = Some(side);
            }
        }
        Ok(side_of.into_iter().map(|side| side.or(side_of_others)).collect())
    }
}

fn comma_in_side(key: &str, item: &Item) -> Mistake {
    let what = format!(
        "in a {key}, the nodes of a side are separated by spaces, not commas, as in \"n0 | n1 n2\". \
         Name every node, or write `others` for the rest"
    );
    Mistake::new(item.span(), what)
}
