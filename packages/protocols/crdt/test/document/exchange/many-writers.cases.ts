import { mock } from "node:test";
import { mutableCausalContext } from "@coterie/clocks";
import test from "ava";
import * as fc from "fast-check";
import { causalCounter } from "../../../src/counters/causal-counter.ts";
import { SharedContext } from "../../../src/document/lattices/shared-context.ts";
import {
  createDocument,
  createText,
  decodeDocument,
  decodeDocumentVersion,
  encodeDocumentVersion,
  schema,
} from "../../../src/index.ts";
import { inCanonicalOrder } from "../../../src/sequence/formats/canonical-order.ts";
import { ROOT } from "../../../src/sequence/log.ts";

const content = schema.map({ note: schema.text(), visits: schema.counter(), tags: schema.orSet<number>() });

function visited(visits: number) {
  const server = createDocument(content, { replica: "server" });
  for (let visit = 0; visit < visits; visit++) {
    const page = createDocument(content, { replica: `page ${(visit * 7_919) % 1_009}` });
    page.transact(({ note, visits, tags }) => {
      note.insert(0, "x");
      visits.add(1);
      tags.add(visit);
    });
    page.root.visits.add(1);
    server.apply(page.takeUpdate()!);
  }
  return server;
}

test("a version can have more than 65,536 writers", (t) => {
  const seen = new Map(Array.from({ length: 65_537 }, (_, at) => [`${100_000 + at}`, 1]));
  t.is(decodeDocumentVersion(encodeDocumentVersion({ epoch: 0, mark: 0, seen })).seen.size, 65_537);
});

test("a document keeps what hundreds of writers add to its lattices [slow]", (t) => {
  const server = visited(300);
  const page = decodeDocument(content, server.encode(), { replica: "late" });
  t.deepEqual([page.value().visits, page.value().tags.length], [600, 300]);
  page.assign({ note: "", visits: 1, tags: [299] });
  server.apply(page.takeUpdate()!);
  t.deepEqual(server.encode(), page.encode());
});

test("updates name neither writers that the last update named, nor writers of discarded history", (t) => {
  const server = visited(200);
  server.forgetForAll();
  const [ann, bob] = ["ann", "bob"].map((replica) => decodeDocument(content, server.encode(), { replica }));
  ann!.root.note.insert(0, "a");
  bob!.root.note.insert(0, "b");
  ann!.apply(bob!.takeUpdate()!);
  ann!.root.note.insert(0, "c");
  const update = ann!.takeUpdate()!;
  t.true(update.length < 200, `${update.length} bytes`);
  t.is(server.apply(update).applied, 3);
  t.true(server.updateSince(bob!.version()).length < 200);
});

test("an update waits for operations that arrived after the writer's previous edit", (t) => {
  const [ann, bob, eve] = ["ann", "bob", "eve"].map((replica) => createDocument(content, { replica }));
  ann!.root.note.insert(0, "a");
  bob!.root.note.insert(0, "b");
  ann!.apply(bob!.takeUpdate()!);
  ann!.root.note.insert(0, "a");
  eve!.apply(ann!.updateSince(eve!.version()));
  bob!.root.note.insert(1, "b");
  const late = bob!.takeUpdate()!;
  ann!.apply(late);
  ann!.takeUpdate();
  ann!.root.note.insert(4, "!");
  t.is(eve!.apply(ann!.takeUpdate()!).held, 1);
  eve!.apply(late);
  t.is(eve!.value().note, "aabb!");
});

test("the shared context behaves like one context while writers are added", (t) => {
  const [shared, model] = [new SharedContext(), mutableCausalContext()];
  for (let step = 0; step < 1_500; step++) {
    const [id, counter] = [`r${(step >> 2) - (step % 7)}`, 1 + ((step * 5) % 6)];
    const other = mutableCausalContext({ [id]: [2, 5], r0: [1, 3] });
    if (shared.add(id, counter) !== model.add(id, counter) || shared.shared(other) !== model.shared(other))
      t.fail(`step ${step}`);
  }
  t.deepEqual(shared.toJSON(), model.toJSON());
});

test("the canonical order is that of visiting all writers in rounds", async (t) => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.nat(7), fc.nat(7), fc.nat()), { minLength: 30, maxLength: 60 }),
      (steps) => {
        const texts = [..."dagcfbhe"].map((replica) => createText({ replica }));
        for (const [who, from, at] of steps) {
          const text = texts[who]!;
          text.apply(texts[from]!.updateSince(text.version()));
          if (at % 4 === 0 && text.length > 0) text.remove(at % text.length, 1);
          else text.insert(at % (text.length + 1), "xy");
        }
        const { sequence } = texts[steps.at(-1)![0]].internals().engine;
        const { log, replicas } = sequence;
        const expected: number[] = [];
        const places = replicas.sorted().map(() => 0);
        const knows = (replica: number, seq: number) => places[replica]! > log.placeOf(replica, seq);
        while (places.some((place, replica) => place < log.runCount(replica)))
          for (const replica of replicas.sorted())
            for (; places[replica]! < log.runCount(replica); places[replica]!++) {
              const run = log.run(replica, places[replica]!);
              const ref = log.refReplica(run);
              if (ref !== ROOT && ref !== replica && !knows(ref, log.highestRef(run))) break;
              expected.push(run);
            }
        const visited: number[] = [];
        inCanonicalOrder(
          sequence,
          places.map((_, replica) => [replica, 0]),
          (_, run) => visited.push(run),
        );
        return visited.join() === expected.join();
      },
    ),
    { numRuns: 40 },
  );
  t.pass();
});

test.serial("a received addition does not examine the shares of past writers", (t) => {
  const server = visited(40);
  const page = decodeDocument(content, server.encode(), { replica: "late" });
  const join = mock.method(causalCounter.dots, "join");
  t.teardown(() => join.mock.restore());
  for (const by of [5, -2]) {
    page.root.visits.add(by);
    server.apply(page.takeUpdate()!);
  }
  t.is(server.value().visits, 83);
  t.deepEqual(server.encode(), page.encode());
  t.is(join.mock.callCount(), 0);
});
