import test from "ava";
import * as fc from "fast-check";
import { createDeltaSync, type DeltaSync, gSet, text } from "../../src/index.ts";

const set = gSet(text);
type Sync = DeltaSync<ReturnType<typeof set.bottom>>;

/** Returns whether Ann had anything to send. */
function send(ann: Sync, bob: Sync): boolean {
  const message = ann.messageFor("bob");
  if (message !== undefined) ann.receive("bob", bob.receive("ann", message)!);
  return message !== undefined;
}

test("a restarted reader catches up, whatever it passes as its incarnation", (t) => {
  for (const incarnation of [undefined, 4, 5, 6]) {
    const ann = createDeltaSync(set);
    ann.change((state) => set.add(state, "early"));
    send(ann, createDeltaSync(set, { incarnation: 5 }));
    const bob = createDeltaSync(set, { incarnation });
    ann.change((state) => set.add(state, "late"));
    t.deepEqual([send(ann, bob), send(ann, bob), send(ann, bob)], [true, true, false]);
    t.deepEqual([...bob.state].sort(), ["early", "late"]);
  }
});

test("repeated acknowledgements of an earlier incarnation do not count for the restarted one", (t) => {
  const [ann, old, bob] = [createDeltaSync(set), createDeltaSync(set), createDeltaSync(set)];
  ann.change((state) => set.add(state, "draft"));
  const late = old.receive("ann", ann.messageFor("bob")!)!;
  ann.receive("bob", bob.messageFor("ann")!);
  for (let i = 0; i < 3; i++) ann.receive("bob", late);
  t.deepEqual([send(ann, bob), send(ann, bob)], [true, false]);
  t.deepEqual([...bob.state], ["draft"]);
});

test("once any message of a restarted peer has arrived, no late message keeps it from catching up", async (t) => {
  const step = fc.tuple(
    fc.constantFrom("add", "offer", "greet", "restart", "toAnn", "toAnn", "toBob"),
    fc.nat(),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40, size: "max" }), (script) => {
      const ann = createDeltaSync(set);
      let bob = createDeltaSync(set);
      let isHeard = false;
      // Messages stay in these lists, so each can arrive at any time, and more than once.
      const toBob: Uint8Array[] = [];
      const toAnn: { from: Sync; bytes: Uint8Array }[] = [];
      for (const [what, n] of script) {
        if (what === "add") ann.change((state) => set.add(state, `${n}`));
        else if (what === "restart") [bob, isHeard] = [createDeltaSync(set), false];
        else if (what === "offer")
          toBob.push(...[ann.messageFor("bob")].filter((bytes) => bytes !== undefined));
        else if (what === "greet") toAnn.push({ from: bob, bytes: bob.messageFor("ann")! });
        else if (what === "toBob" && toBob.length > 0)
          toAnn.push({ from: bob, bytes: bob.receive("ann", toBob[n % toBob.length]!)! });
        else if (what === "toAnn" && toAnn.length > 0) {
          const { from, bytes } = toAnn[n % toAnn.length]!;
          ann.receive("bob", bytes);
          isHeard ||= from === bob;
        }
      }
      if (!isHeard) ann.receive("bob", bob.messageFor("ann")!);
      for (let round = 0; round < 3; round++) send(ann, bob);
      return set.equals(ann.state, bob.state) && !send(ann, bob);
    }),
    { numRuns: 2_000 },
  );
  t.pass();
});
