import test from "ava";
import { Cores, commands, type Envelope } from "./support/cores.ts";

// Bugs that ZooKeeper has had, by their numbers in its issue tracker, each as a test that would find it here. Failed writes
// and truncations (3701, 4882) are covered by the simulation: a member whose disk fails stops.

const ids = ["a", "b", "c"];
const kindOf = ({ message }: Envelope): string | undefined => message.body?.$case;
const without =
  (gone: string) =>
  ({ from, to }: { from: string; to: string }): boolean =>
    from !== gone && to !== gone;

/** A group whose leader has committed transactions that c lacks. */
function behind(count: number): Cores {
  const cores = new Cores(ids);
  cores.elect("a");
  cores.settle();
  for (let i = 1; i <= count; i++) cores.propose("a", `x${i}`);
  cores.settle(without("c"));
  cores.timeout("a");
  cores.settle(without("c"));
  cores.drop();
  return cores;
}

test("2307: an epoch is stored before it is promised", (t) => {
  const cores = new Cores(ids);
  cores.instantDisk = false;
  cores.now += 10_000;
  cores.receive({
    from: "a",
    to: "b",
    message: { term: 5, body: { $case: "newEpoch", value: { transfer: false } } },
  });
  t.is(cores.network.filter((mail) => kindOf(mail) === "ackEpoch").length, 0);
  while (cores.get("b").writing.length > 0) cores.write("b");
  t.is(cores.network.filter((mail) => kindOf(mail) === "ackEpoch").length, 1);
  cores.restart("b");
  t.is(cores.get("b").is.term, 5);
  t.is(cores.get("b").is.vote, "a");
});

test("3911, 4646: a follower acknowledges its leader's history only when it is stored", (t) => {
  const cores = behind(3);
  cores.instantDisk = false;
  const [a, c] = [cores.get("a"), cores.get("c")];
  for (let i = 0; i < 5 && c.is.log.lastIndex < a.is.log.lastIndex; i++) {
    cores.timeout("a");
    cores.settle();
  }
  t.is(c.is.log.lastIndex, a.is.log.lastIndex);
  t.is(a.is.matchIndex("c"), 1);
  while (c.writing.length > 0) cores.write("c");
  cores.settle();
  t.is(a.is.matchIndex("c"), a.is.log.lastIndex);
});

test("4643, 4785: a follower that crashes while it stores a history does not count as synchronised", (t) => {
  const cores = behind(3);
  cores.instantDisk = false;
  cores.now += 10_000;
  cores.get("b").core.advance(cores.now);
  cores.drain("b");
  cores.settle(without("a"));
  for (let i = 0; i < 8; i++) {
    cores.write("b");
    if (cores.get("b").is.role !== "leader") cores.write("c");
    cores.settle(without("a"));
  }
  t.is(cores.get("b").is.role, "leader");
  t.is(cores.get("c").is.log.last.term, cores.get("b").is.term);
  cores.restart("c");
  t.is(cores.get("c").is.term, cores.get("b").is.term, "it has promised the epoch");
  t.is(cores.get("c").is.log.last.term, 1, "and has taken over nothing");
  cores.instantDisk = true;
  cores.drop();
  cores.elect("c");
  t.not(cores.leader?.id, "c");
  cores.settle();
  t.is(commands(cores.leader!).length, 3);
});

test("4394, 4925: a commit that arrives without its proposal leaves no gap", (t) => {
  const cores = new Cores(ids);
  cores.elect("a");
  cores.settle();
  cores.propose("a", "x");
  cores.drop(({ to, message }) => to === "c" && message.body?.$case === "appendRequest");
  cores.settle(({ to, message }) => to !== "c" || message.body?.$case !== "appendRequest");
  t.is(cores.get("a").is.commitIndex, 2);
  t.is(cores.get("c").is.commitIndex, 1);
  cores.drop();
  for (let i = 0; i < 3; i++) {
    cores.timeout("a");
    cores.settle();
  }
  t.deepEqual(commands(cores.get("c")), ["x"]);
});

test("3104, 3642: no entries are accepted after a snapshot that is incomplete, and an interrupted transfer is repeated", (t) => {
  const cores = behind(4);
  cores.takeSnapshot("a");
  cores.get("a").core.compact(4);
  cores.drain("a");
  const transfers = () => cores.get("a").own.filter(({ type }) => type === "transfer").length;
  for (let i = 0; i < 3 && transfers() === 0; i++) {
    cores.timeout("a");
    cores.settle();
  }
  t.is(transfers(), 1);
  cores.propose("a", "y");
  cores.settle();
  t.is(cores.get("c").is.log.lastIndex, 1);
  cores.transferred("a", "c", false);
  cores.timeout("a");
  cores.settle();
  t.is(transfers(), 2);
  cores.installSnapshot("a", "c");
  cores.transferred("a", "c", true);
  cores.settle();
  t.is(cores.get("c").is.log.lastIndex, cores.get("a").is.log.lastIndex);
});

test("2845, 1154: a deposed leader removes transactions that no follower has, from memory and disk", (t) => {
  const cores = new Cores(ids);
  cores.elect("a");
  cores.settle();
  cores.propose("a", "lost");
  cores.drop();
  cores.now += 10_000;
  cores.get("b").core.advance(cores.now);
  cores.drain("b");
  cores.settle(without("a"));
  cores.propose("b", "x");
  cores.settle(without("a"));
  cores.drop();
  cores.timeout("b");
  cores.settle();
  cores.timeout("b");
  cores.settle();
  cores.restart("a");
  const { log } = cores.get("a").is;
  t.is(log.lastIndex, cores.get("b").is.log.lastIndex);
  t.is(log.term(2), cores.get("b").is.term);
});

test("2872, 2325, 3644: a member whose snapshot is missing does not start with an empty state", (t) => {
  const cores = behind(4);
  cores.takeSnapshot("a");
  cores.get("a").core.compact(4);
  cores.drain("a");
  cores.get("a").snapshot = null;
  t.throws(() => cores.restart("a"), { message: /a snapshot is missing/ });
});
