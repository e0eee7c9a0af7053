//! Delta debugging: reduces a failing list to the items that the failure needs.

/// Reduces `items` to a minimal list: it still fails, but it would pass if any one item were removed. The full list is
/// assumed to fail. An error from `still_fails` ends the search.
///
/// This is Zeller and Hildebrandt's `ddmin`. It tries large parts first, so finding one item among
/// many takes a logarithmic number of attempts.
pub fn minimize<T: Clone, E>(
    items: Vec<T>,
    mut still_fails: impl FnMut(&[T]) -> Result<bool, E>,
) -> Result<Vec<T>, E> {
    if items.is_empty() || still_fails(&[])? {
        return Ok(vec![]);
    }
    let mut items = items;
    let mut parts = 2;
    while items.len() >= 2 {
        let size = items.len().div_ceil(parts);
        let part = try_find(items.chunks(size), |part| still_fails(part))?.map(<[T]>::to_vec);
        if let Some(part) = part {
            items = part;
            parts = 2;
            continue;
        }
        let without = |start: usize| {
            let end = (start + size).min(items.len());
            [&items[..start], &items[end..]].concat()
        };
        // With two parts, removing one part leaves the other part, which was just tried.
        let starts = (0..items.len()).step_by(size).filter(|_| parts > 2);
        let rest = try_find(starts.map(without), |rest| still_fails(rest))?;
        if let Some(rest) = rest {
            items = rest;
            parts = (parts - 1).max(2);
        } else if size == 1 {
            break;
        } else {
            parts = (2 * parts).min(items.len());
        }
    }
    Ok(items)
}

/// Like [`minimize`], for long lists in which many items are needed. It tries to remove each half, then each quarter,
/// and so on, and never starts again after a success. That takes about two attempts per item, whereas `minimize` may
/// take a quadratic number. However, the result may still contain items that could be removed.
pub fn thin_out<T: Clone, E>(
    mut items: Vec<T>,
    mut still_fails: impl FnMut(&[T]) -> Result<bool, E>,
) -> Result<Vec<T>, E> {
    let mut size = items.len();
    while size > 1 {
        size = size.min(items.len()).div_ceil(2);
        // Go backwards, because removing late items doesn't change what happens earlier.
        let mut end = items.len();
        while end > 0 {
            let start = end.saturating_sub(size);
            let rest = [&items[..start], &items[end..]].concat();
            if still_fails(&rest)? {
                items = rest;
            }
            end = start;
        }
    }
    Ok(items)
}

fn try_find<T, E>(
    items: impl Iterator<Item = T>,
    mut is_found: impl FnMut(&T) -> Result<bool, E>,
) -> Result<Option<T>, E> {
    for item in items {
        if is_found(&item)? {
            return Ok(Some(item));
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    fn minimize(items: Vec<i32>, mut fails: impl FnMut(&[i32]) -> bool) -> Vec<i32> {
        super::minimize(items, |part| Ok::<_, Infallible>(fails(part))).unwrap()
    }

    #[test]
    fn an_error_ends_the_search() {
        let mut tries = 0;
        let ended = super::minimize((0..100).collect(), |_: &[i32]| {
            tries += 1;
            if tries < 5 { Ok(false) } else { Err("enough") }
        });
        assert_eq!((ended, tries), (Err("enough"), 5));
    }

    #[test]
    fn only_the_needed_items_remain() {
        for needed in [vec![], vec![7], vec![0, 99], vec![3, 4, 50], vec![10, 20, 30, 40]] {
            let mut tries = 0;
            let left = minimize((0..100).collect(), |part| {
                tries += 1;
                needed.iter().all(|item| part.contains(item))
            });
            assert_eq!(left, needed);
            assert!(tries < 200, "{tries} tries for {needed:?}");
        }
    }

    #[test]
    fn thinning_out_takes_few_attempts_when_many_items_are_needed() {
        let mut attempts = 0;
        let left = super::thin_out((0..300).collect(), |part: &[i32]| {
            attempts += 1;
            Ok::<_, Infallible>(part.iter().filter(|item| *item % 3 == 0).count() == 100)
        });
        assert_eq!(left.unwrap(), (0..300).step_by(3).collect::<Vec<_>>());
        assert!(attempts < 700, "{attempts}");
    }

    #[test]
    fn no_item_can_be_removed_from_the_result() {
        // A list fails if it has at least five even numbers, or both 13 and 31.
        let fails = |part: &[i32]| {
            let even = part.iter().filter(|item| *item % 2 == 0).count();
            even >= 5 || (part.contains(&13) && part.contains(&31))
        };
        let left = minimize((0..64).collect(), fails);
        assert!(fails(&left));
        for index in 0..left.len() {
            let mut less = left.clone();
            less.remove(index);
            assert!(!fails(&less), "{left:?} without {index}");
        }
    }
}
