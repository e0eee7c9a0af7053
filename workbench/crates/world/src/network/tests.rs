//! What the network does to messages under each condition.

use super::*;
use crate::names::NodeNames;
use crate::network::faults::MessageFault;
use crate::network::partition::PartitionShape;
use crate::random;
use crate::service::Service;

const FAULTLESS: Conditions = Conditions {
    latency: Duration::ZERO,
    distribution: Distribution::Constant,
    loss: 0.0,
    duplicate: 0.0,
};

fn network(conditions: Conditions) -> Network {
    Network::new(conditions, MessageFaults::default(), 1)
}

fn send(network: &mut Network, dest: usize, now: Instant) -> (Envelope, Option<Envelope>) {
    let body = Box::<str>::from("null");
    network.send(Endpoint::Node(0), Endpoint::Node(dest), body, now)
}

fn latencies(distribution: Distribution) -> Vec<Duration> {
    let latency = Duration::from_millis(100);
    let mut network = network(Conditions { latency, distribution, ..FAULTLESS });
    let now = Instant::now();
    (0..10_000).map(|_| send(&mut network, 1, now).0.due - now).collect()
}

#[test]
fn latencies_are_whole_milliseconds_around_their_mean() {
    for (distribution, longest) in [
        (Distribution::Constant, 100..=100),
        (Distribution::Uniform, 190..=199),
        (Distribution::Exponential, 500..=2000),
    ] {
        let latencies = latencies(distribution);
        let mean = latencies.iter().sum::<Duration>().as_millis() / 10_000;
        assert!((97..=103).contains(&mean), "{distribution:?} has a mean of {mean} ms");
        let max = latencies.iter().max().unwrap().as_millis();
        assert!(longest.contains(&max), "{distribution:?} goes to {max} ms");
        assert!(latencies.iter().all(|latency| latency.subsec_nanos() % 1_000_000 == 0));
    }
}

#[test]
fn a_constant_latency_is_the_same_in_a_network_that_loses_messages() {
    let latency = Duration::from_millis(1001);
    for loss in [0.0, 0.1] {
        let mut network = network(Conditions { latency, loss, ..FAULTLESS });
        let now = Instant::now();
        assert_eq!(send(&mut network, 1, now).0.due - now, latency);
    }
}

#[test]
fn messages_of_clients_have_no_latency_loss_or_duplicates() {
    let latency = Duration::from_millis(100);
    let conditions = Conditions { latency, loss: 1.0, duplicate: 1.0, ..FAULTLESS };
    let mut network = network(conditions);
    let (now, body) = (Instant::now(), Box::<str>::from("null"));
    let (envelope, duplicate) = network.send(Endpoint::Client(0), Endpoint::Node(1), body, now);
    assert_eq!((envelope.due, envelope.disposition), (now, Disposition::Carried));
    assert!(duplicate.is_none());
}

/// As in Maelstrom, a service's messages have latency and ignore partitions. Unlike in Maelstrom,
/// they can also be lost or duplicated.
#[test]
fn a_service_is_reached_as_a_node_is_and_never_cut_off() {
    let latency = Duration::from_millis(100);
    let conditions = Conditions { latency, duplicate: 1.0, ..FAULTLESS };
    let mut network = network(conditions);
    let nodes = NodeNames::numbered(5);
    let mut rng = random::generator(1, "test");
    let partition = Partition::of_shape(0, PartitionShape::One, &nodes, &mut rng);
    network.cut(partition.clone());
    let (now, service) = (Instant::now(), Endpoint::Service(Service::SeqKv));
    for node in (0..5).map(Endpoint::Node) {
        for (src, dest) in [(node, service), (service, node)] {
            let body = Box::<str>::from("null");
            let (envelope, duplicate) = network.send(src, dest, body, now);
            assert!(envelope.is_between_servers());
            assert_eq!(envelope.due, now + latency);
            assert_eq!(network.blocks(&envelope), None);
            assert!(duplicate.is_some());
        }
    }
}

#[test]
fn loss_and_duplication_have_the_configured_probability() {
    let mut network = network(Conditions { loss: 0.2, duplicate: 0.1, ..FAULTLESS });
    let now = Instant::now();
    let (mut lost, mut doubled) = (0, 0);
    for _ in 0..10_000 {
        let (envelope, duplicate) = send(&mut network, 1, now);
        lost += u32::from(envelope.disposition == Disposition::Lost);
        doubled += u32::from(duplicate.is_some());
    }
    assert!((1900..2100).contains(&lost), "{lost} of 10000 lost");
    assert!((700..900).contains(&doubled), "{doubled} of 8000 doubled");
}

#[test]
fn the_second_copy_of_a_message_has_a_latency_of_its_own() {
    let (latency, distribution) = (Duration::from_millis(100), Distribution::Uniform);
    let conditions = Conditions { latency, distribution, duplicate: 1.0, ..FAULTLESS };
    let mut network = network(conditions);
    let (mut earlier, mut later) = (0, 0);
    for _ in 0..1000 {
        let (envelope, copy) = send(&mut network, 1, Instant::now());
        let copy = copy.expect("a second copy");
        assert_eq!(copy.disposition, Disposition::Duplicate);
        earlier += u32::from(copy.due < envelope.due);
        later += u32::from(copy.due > envelope.due);
    }
    assert!(earlier > 400 && later > 400, "{earlier} earlier, {later} later");
}

/// The shrinker relies on this property: removing one operation must not change the latencies on unrelated links.
#[test]
fn latencies_do_not_depend_on_other_links_or_on_loss() {
    let (latency, distribution) = (Duration::from_millis(100), Distribution::Uniform);
    let late = Conditions { latency, distribution, ..FAULTLESS };
    let now = Instant::now();
    let dues = |conditions: Conditions, others: bool| -> Vec<Instant> {
        let mut network = network(conditions);
        let due = |_| {
            if others {
                send(&mut network, 2, now);
            }
            send(&mut network, 1, now).0.due
        };
        (0..100).map(due).collect()
    };
    let alone = dues(late, false);
    assert_eq!(alone, dues(late, true));
    assert_eq!(alone, dues(Conditions { loss: 0.5, duplicate: 0.5, ..late }, false));
}

/// The shrinker relies on this property: it replaces random faults with an explicit list, and then minimises the list.
#[test]
fn recorded_faults_reproduce_random_ones() {
    let now = Instant::now();
    let fates = |network: &mut Network| -> Vec<(Disposition, bool)> {
        let fate = |_| {
            let (envelope, duplicate) = send(network, 1, now);
            (envelope.disposition, duplicate.is_some())
        };
        (0..100).map(fate).collect()
    };
    let mut random = network(Conditions { loss: 0.2, duplicate: 0.2, ..FAULTLESS });
    let drawn = fates(&mut random);
    let happened = random.take_what_happened();
    assert!(happened.iter().any(|(_, fault)| fault.is_lost));
    assert!(happened.iter().any(|(_, fault)| fault.is_duplicated));
    let mut again = Network::new(FAULTLESS, happened.clone(), 2);
    assert_eq!(fates(&mut again), drawn);
    assert_eq!(again.take_what_happened(), happened);
}

#[test]
fn messages_are_counted_by_who_sent_them_to_whom() {
    let mut network = network(Conditions { loss: 0.5, ..FAULTLESS });
    for dest in [1, 2, 2, 1, 2] {
        send(&mut network, dest, Instant::now());
    }
    let sent = |src, dest| network.sent(Endpoint::Node(src), Endpoint::Node(dest));
    assert_eq!((sent(0, 1), sent(0, 2), sent(1, 0)), (2, 3, 0));
}

#[test]
fn a_message_fault_affects_only_its_message() {
    let place = |nth| MessagePlace { src: Endpoint::Node(0), dest: Endpoint::Node(1), nth };
    let late = Some(Duration::from_millis(70));
    let faults = [
        (place(2), MessageFault { is_lost: true, ..MessageFault::default() }),
        (place(3), MessageFault { is_duplicated: true, ..MessageFault::default() }),
        (place(4), MessageFault { latency: late, ..MessageFault::default() }),
        (place(9), MessageFault { is_lost: true, ..MessageFault::default() }),
    ];
    let mut network = Network::new(FAULTLESS, faults.into_iter().collect(), 1);
    let now = Instant::now();
    let seen: Vec<(bool, bool, Duration)> = (0..5)
        .map(|_| {
            send(&mut network, 2, now);
            let (envelope, duplicate) = send(&mut network, 1, now);
            let is_lost = envelope.disposition == Disposition::Lost;
            (is_lost, duplicate.is_some(), envelope.due - now)
        })
        .collect();
    let unharmed = (false, false, Duration::ZERO);
    let expected = [
        unharmed,
        (true, false, Duration::ZERO),
        (false, true, Duration::ZERO),
        (false, false, Duration::from_millis(70)),
        unharmed,
    ];
    assert_eq!(seen, expected);
    assert!(network.faults_left().eq([place(9)]));
}

#[test]
fn messages_overtake_each_other_only_on_unordered_links() {
    let (latency, distribution) = (Duration::from_millis(100), Distribution::Exponential);
    let is_in_order = |is_fifo: bool| {
        let mut network = network(Conditions { latency, distribution, loss: 0.0, duplicate: 0.3 });
        if is_fifo {
            network.order_links();
        }
        let start = Instant::now();
        let sent = (0..100).map(|tick| send(&mut network, 1, start + latency * tick));
        sent.flat_map(|(first, second)| [Some(first), second])
            .flatten()
            .map(|copy| copy.due)
            .is_sorted()
    };
    assert_eq!([is_in_order(false), is_in_order(true)], [false, true]);
}

#[test]
fn the_second_copy_of_a_message_can_have_its_own_latency() {
    let place = MessagePlace { src: Endpoint::Node(0), dest: Endpoint::Node(1), nth: 1 };
    let [early, late] = [5, 900].map(Duration::from_millis);
    let fault = MessageFault {
        is_lost: false,
        is_duplicated: true,
        latency: Some(early),
        duplicate_latency: Some(late),
    };
    let faults = [(place, fault)].into_iter().collect();
    let now = Instant::now();
    let (first, second) = send(&mut Network::new(FAULTLESS, faults, 1), 1, now);
    assert_eq!([first.due - now, second.unwrap().due - now], [early, late]);
}

#[test]
fn a_planned_duplicate_is_never_lost_at_random() {
    let place = MessagePlace { src: Endpoint::Node(0), dest: Endpoint::Node(1), nth: 1 };
    let fault = MessageFault { is_duplicated: true, ..MessageFault::default() };
    let conditions = Conditions { loss: 1.0, ..FAULTLESS };
    let mut network = Network::new(conditions, [(place, fault)].into_iter().collect(), 1);
    send(&mut network, 1, Instant::now());
    assert_eq!(network.take_what_happened().iter().collect::<Vec<_>>(), [(place, fault)]);
}

/// A scenario can't give a lost message a latency, so the shrinker mustn't write one.
#[test]
fn a_lost_message_gets_no_latency() {
    let place = MessagePlace { src: Endpoint::Node(0), dest: Endpoint::Node(1), nth: 1 };
    let lost = MessageFault { is_lost: true, ..MessageFault::default() };
    let mut faults: MessageFaults = [(place, lost)].into_iter().collect();
    faults.set_latencies([(place, Duration::from_millis(5))].into_iter());
    assert_eq!(faults.iter().collect::<Vec<_>>(), [(place, lost)]);
}
