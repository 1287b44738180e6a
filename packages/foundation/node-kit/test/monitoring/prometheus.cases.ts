import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { MetricsRegistry, OptionError, prometheusMetrics } from "../../src/index.ts";

function measuredHost() {
  const registry = new MetricsRegistry();
  return {
    clock: new ManualClock(),
    measure: (...part) => registry.add(...part),
    measured: () => registry.parts(),
  };
}

const leads = { name: "shelf_leads", type: "gauge", help: "Leads.", combine: Math.min };
const times = { name: "shelf_seconds", type: "histogram", help: "Times." };
const shelf = (name, more) => ({
  prefix: "shelf",
  label: ["shelf", name],
  gauges: { open_boxes: "Open\nboxes." },
  counters: { sent_total: "Sent." },
  more,
});

test("prometheusMetrics: parts of one kind share a metric, with its type, help and labels", (t) => {
  const host = measuredHost();
  host.measure("a", () => ({ openBoxes: 1, sent: 2, undescribed: 3 }), shelf('a"b'));
  const remove = host.measure("b", () => ({ openBoxes: 4 }), shelf("b"));
  host.measure("own:part", () => ({ size: 5, done_total: 6 }));
  t.deepEqual(prometheusMetrics(host).split("\n"), [
    "# HELP coterie_shelf_open_boxes Open\\nboxes.",
    "# TYPE coterie_shelf_open_boxes gauge",
    'coterie_shelf_open_boxes{shelf="a\\"b"} 1',
    'coterie_shelf_open_boxes{shelf="b"} 4',
    "# HELP coterie_shelf_sent_total Sent.",
    "# TYPE coterie_shelf_sent_total counter",
    'coterie_shelf_sent_total{shelf="a\\"b"} 2',
    "# HELP coterie_own_part_size The value of own_part_size in host.metrics().",
    "# TYPE coterie_own_part_size untyped",
    "coterie_own_part_size 5",
    "# HELP coterie_own_part_done_total The value of own_part_done_total in host.metrics().",
    "# TYPE coterie_own_part_done_total counter",
    "coterie_own_part_done_total 6",
    "",
  ]);
  remove();
  t.notRegex(prometheusMetrics(host), /shelf="b"/);
});

test("prometheusMetrics: two parts with the same label stay apart", (t) => {
  const host = measuredHost();
  host.measure("raft_x", () => ({ open_boxes: 1 }), shelf("x"));
  host.measure("paxos_x", () => ({ open_boxes: 2 }), shelf("x"));
  t.regex(prometheusMetrics(host), /{shelf="x"} 1\n.*{shelf="paxos_x"} 2\n/);
});

test("prometheusMetrics: parts beyond the limit share their gauges", (t) => {
  const host = measuredHost();
  for (let n = 0; n < 2_010; n++) {
    const more = (add) => {
      add(leads, Number(n !== 2_005));
      add(times, { bounds: [1], counts: [1, 2], sum: 5 });
    };
    host.measure(`${n}`, () => ({ open_boxes: 1 }), shelf(`${n}`, more));
  }
  const text = prometheusMetrics(host);
  t.is(text.match(/^coterie_shelf_open_boxes/gm).length, 2_001);
  t.deepEqual(text.match(/^.*\(other\).*$/gm), [
    'coterie_shelf_open_boxes{shelf="(other)"} 10',
    'coterie_shelf_leads{shelf="(other)"} 0',
  ]);
});

test("prometheusMetrics: a host that was not awaited is refused", (t) => {
  t.throws(() => prometheusMetrics(Promise.resolve({})), { instanceOf: OptionError, message: /await/ });
});
