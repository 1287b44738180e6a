import { seededRandom } from "@coterie/host";
import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { LocalHealth } from "../../src/core/failure-detector/local-health.ts";
import { hashText } from "../../src/core/membership/member-list.ts";
import { MemberStates } from "../../src/core/membership/member-states.ts";
import { RecordSync } from "../../src/core/membership/record-sync.ts";
import { membershipSettings } from "../../src/core/membership/settings.ts";
import { type MemberRecord, type Message, State } from "../../src/gen/membership.ts";

const record = (id: string, incarnation = 0, state: State = State.ALIVE): MemberRecord => ({
  id,
  address: `memory://${id}`,
  incarnation,
  state,
  metadata: new Uint8Array(0),
  accuser: "",
});

interface Side {
  readonly states: MemberStates;
  readonly comparison: RecordSync;
}

/** Two members that exchange messages without delay, and the messages sent. */
function pair(syncBytesPerSecond = 1_000_000) {
  const settings = membershipSettings("lan", { syncBytesPerSecond });
  const passed: { readonly from: string; readonly kind: NonNullable<Message["kind"]> }[] = [];
  const sides: Record<string, Side> = {};
  const waiting: (() => void)[] = [];
  for (const [own, other] of [
    ["a", "b"],
    ["b", "a"],
  ] as const) {
    const random = seededRandom(own);
    const health = new LocalHealth(8);
    const states = new MemberStates(
      record(own),
      settings,
      health,
      random,
      () => {},
      () => {},
    );
    const send = (_: string, kind: NonNullable<Message["kind"]>): void => {
      passed.push({ from: own, kind });
      waiting.push(() => {
        const to = sides[other]!.comparison;
        if (kind.$case === "digest") to.receiveDigest(own, kind.value, 0);
        if (kind.$case === "holdings") to.receiveHoldings(own, kind.value, 0);
        if (kind.$case === "page") to.receivePage(own, kind.value, 0);
      });
    };
    sides[own] = { states, comparison: new RecordSync(states, settings, random, send, 0) };
  }
  const [a, b] = [sides.a!, sides.b!];
  const tell = ({ states }: Side, records: readonly MemberRecord[]): void => {
    for (const one of records) states.merge(one, one.id, "gossip", 0);
  };
  const compare = (): void => {
    a.comparison.start("b");
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) next();
  };
  const recordsPassed = (): number =>
    passed.reduce((sum, { kind }) => sum + (kind.$case === "page" ? kind.value.records.length : 0), 0);
  return { a, b, tell, compare, passed, recordsPassed };
}

const view = ({ states }: Side): string[] =>
  [...states.hashedRecords()]
    .map(({ record: { id, incarnation, state } }) => `${id}/${incarnation}/${state}`)
    .sort();

test("two members have the same records after a sync, and only missing records were sent", async (t) => {
  const one = fc.record({ id: fc.nat(200), incarnation: fc.nat(2) });
  const some = fc.uniqueArray(one, { maxLength: 100, selector: ({ id }) => id });
  await fc.assert(
    fc.property(some, some, (left, right) => {
      const { a, b, tell, compare, recordsPassed } = pair();
      tell(
        a,
        left.map(({ id, incarnation }) => record(`m${id}`, incarnation)),
      );
      tell(
        b,
        right.map(({ id, incarnation }) => record(`m${id}`, incarnation)),
      );
      const [before, after] = [view(a), view(b)];
      const differing = before.filter((held) => !after.includes(held)).length;
      const different = after.filter((held) => !before.includes(held)).length;
      compare();
      t.deepEqual(view(a), view(b));
      t.true(recordsPassed() <= differing + different);
    }),
    { numRuns: depth(200) },
  );
});

test("two members that agree send one message each", (t) => {
  const { a, b, tell, compare, passed } = pair();
  tell(a, [record("b"), record("m1")]);
  tell(b, [record("a"), record("m1")]);
  compare();
  t.deepEqual(
    passed.map(({ from, kind }) => `${from} ${kind.$case}`),
    ["a digest", "b page"],
  );
  t.is(b.comparison.counts.comparisons_agreed_total, 1);
});

test("members with the same id hash are still told apart", (t) => {
  const [one, other] = ["m763399", "m1109514"];
  t.is(hashText(one), hashText(other));
  const { a, b, tell, compare } = pair();
  tell(a, [record("b"), record(one), record(other)]);
  tell(b, [record("a"), record(one)]);
  compare();
  t.deepEqual(view(a), view(b));
  t.truthy(b.states.members.get(other));
});

test("the bandwidth of syncs is limited, peers get different parts, and later ones are referred to other members", (t) => {
  const { a, b, tell, compare, passed, recordsPassed } = pair(16_384);
  const all = Array.from({ length: 1_000 }, (_, i) => record(`m${i}`));
  tell(b, [...all, record("a")]);
  compare();
  t.true(recordsPassed() > 100 && recordsPassed() < 16_384 / 40, `${recordsPassed()} records`);
  t.true(b.comparison.counts.comparisons_cut_short_total > 0);
  passed.length = 0;
  while (b.comparison.counts.comparisons_referred_total === 0) compare();
  const known = a.states.size;
  passed.length = 0;
  compare();
  t.deepEqual(
    passed.map(({ from, kind }) => `${from} ${kind.$case}`),
    ["a digest", "b page"],
  );
  t.true(recordsPassed() > 1 && recordsPassed() <= 9, `${recordsPassed()} records`);
  t.true(a.states.size <= known + 9);
});

test("a few new records are gossiped on, a bulk of them is not", (t) => {
  for (const [count, told] of [
    [3, 3],
    [100, 0],
  ] as const) {
    const { a, b, tell, compare } = pair();
    tell(a, [record("b")]);
    tell(b, [record("a"), ...Array.from({ length: count }, (_, i) => record(`m${i}`))]);
    compare();
    t.is(a.states.members.size, count + 1);
    t.is([...Array(count).keys()].filter((i) => a.states.gossipQueue.has(`m${i}`)).length, told);
  }
});

test("more records and hashes than fit into a message are sent in several, each once", (t) => {
  const { a, b, tell, compare, passed, recordsPassed } = pair();
  const all = Array.from({ length: 8_400 }, (_, i) => record(`m${i}`));
  tell(a, [...all.slice(1_500), record("b")]);
  tell(b, [...all, record("a")]);
  compare();
  t.deepEqual([a.states.members.size, recordsPassed()], [8_401, 1_500]);
  const lengths = (name: string, list: string) =>
    passed.flatMap(({ kind }) => (kind.$case === name && kind.value[list].length) || []);
  t.true(lengths("holdings", "hashes").length === 2 && lengths("page", "records").length > 2);
  t.true(Math.max(...lengths("page", "records")) < 800);
});

test("records that differ only in their state or epoch are exchanged", (t) => {
  for (const later of [record("m", 5, State.LEFT), record("m", 2 ** 32 + 5)]) {
    const { a, b, tell, compare } = pair();
    tell(a, [record("b"), record("m", 5)]);
    tell(b, [record("a"), later]);
    compare();
    t.like(a.states.members.get("m")!.record, later);
  }
});
