import test from "ava";
import { type IncomingConnection, IncomingConnections } from "../../src/link/incoming.ts";

let connections = 0;

function connection(incarnation: string, options: Partial<IncomingConnection> = {}): IncomingConnection {
  return {
    from: "a",
    incarnation,
    lane: "control",
    sequence: ++connections,
    address: "tcp://127.0.0.1:9",
    rejected: undefined,
    heardAt: 0,
    ...options,
  };
}

const listening = () => new IncomingConnections({ max: 100, silentTicks: 10 });
const pass = (incoming: IncomingConnections, ticks: number) => {
  for (let i = 0; i < ticks; i++) incoming.tick();
};

test("a second process of a node has to wait while the first one is active", (t) => {
  const incoming = listening();
  incoming.admit("1", connection("first"));
  t.deepEqual(
    incoming.rivals(connection("second")).map(([route]) => route),
    ["1"],
  );
  pass(incoming, 9);
  incoming.find("1");
  pass(incoming, 9);
  t.is(incoming.rivals(connection("second")).length, 1);
  pass(incoming, 1);
  t.deepEqual(incoming.rivals(connection("second")), [], "it was silent for too long");
  t.deepEqual(incoming.rivals(connection("first")), [], "no incarnation is its own rival");
});

test("the accepted process is known to be alive if it sends something after the second one has appeared", (t) => {
  const incoming = listening();
  incoming.admit("1", connection("first"));
  t.false(incoming.isProvenAlive("a"));
  incoming.rivals(connection("second"));
  t.false(incoming.isProvenAlive("a"), "it may have ended a moment ago");
  pass(incoming, 1);
  incoming.find("1");
  t.true(incoming.isProvenAlive("a"));
  pass(incoming, 20);
  incoming.find("1");
  incoming.rivals(connection("third"));
  t.false(incoming.isProvenAlive("a"), "a later contest needs a proof of its own");
});

test("messages in transit from an earlier process, or an earlier connection of a lane, are rejected", (t) => {
  const incoming = listening();
  const [one, bulk, two, late, next] = [
    connection("first"),
    connection("first", { lane: "bulk" }),
    connection("first"),
    connection("first", { sequence: 0 }),
    connection("second"),
  ];
  incoming.admit("one", one);
  incoming.admit("bulk", bulk);
  incoming.admit("two", two);
  incoming.admit("late", late);
  t.deepEqual(
    [one.rejected, bulk.rejected, two.rejected, late.rejected],
    ["fenced", undefined, undefined, "fenced"],
  );
  incoming.admit("next", next);
  t.deepEqual([bulk.rejected, two.rejected, next.rejected], ["fenced", "fenced", undefined]);
});

test("silent connections are forgotten; if there are too many, rejected ones are forgotten first", (t) => {
  const incoming = new IncomingConnections({ max: 2, silentTicks: 10 });
  incoming.admit("1", connection("first"));
  incoming.admit("2", connection("x", { from: "b", rejected: "unproven" }));
  incoming.admit("3", connection("y", { from: "c" }));
  t.is(incoming.find("2"), undefined);
  t.truthy(incoming.find("1"));
  pass(incoming, 61);
  t.is(incoming.find("1"), undefined);
});

test("a connection that has ended is no rival of the node's next process", (t) => {
  const incoming = listening();
  incoming.admit("1", connection("first"));
  incoming.admit("2", connection("first", { lane: "bulk" }));
  incoming.forget("1");
  t.deepEqual(
    incoming.rivals(connection("second")).map(([route]) => route),
    ["2"],
  );
  incoming.forget("2");
  incoming.forget("2");
  t.deepEqual(incoming.rivals(connection("second")), []);
  t.is(incoming.find("1"), undefined);
});

test("of more nodes than can be remembered, the latest ones are known", (t) => {
  const incoming = new IncomingConnections({ max: 3, silentTicks: 10 });
  for (let i = 0; i < 1_000; i++) incoming.admit(`${i}`, connection("first", { from: `node${i}` }));
  const isKnown = (i: number): boolean =>
    incoming.rivals(connection("second", { from: `node${i}` })).length > 0;
  t.deepEqual([996, 997, 999].map(isKnown), [false, true, true]);
  t.deepEqual([incoming.find("996"), incoming.find("999")?.from], [undefined, "node999"]);
});

test("nodes that have left do not displace a connected node", (t) => {
  const incoming = new IncomingConnections({ max: 3, silentTicks: 10 });
  incoming.admit("old", connection("first"));
  for (let i = 0; i < 10; i++) {
    incoming.admit("new", connection("first", { from: `node${i}` }));
    incoming.forget("new");
  }
  t.is(incoming.rivals(connection("second")).length, 1);
});
