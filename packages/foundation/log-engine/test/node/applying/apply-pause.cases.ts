import assert from "node:assert/strict";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { EntryKind } from "../../../src/gen/log.ts";
import { ApplyPause } from "../../../src/node/applying/apply-pause.ts";
import { forEachSeed } from "../../support/draws.ts";

test("pauses copy the state at exactly their index, and each entry is applied once and in order", async (t) => {
  const situations = new Situations("inside a slice", "too late", "members change", "held entries replaced");
  await forEachSeed(60, async ({ between, isLikely, pick }) => {
    let [passed, busyUntil, pause, ended] = [0, undefined, undefined, undefined];
    const applier = {
      position: { index: 0 },
      apply(entries) {
        assert.equal(busyUntil, undefined);
        assert.equal(entries[0].index, this.position.index + 1);
        busyUntil = entries.at(-1).index;
        if (pause && !pause.isCopied) assert.ok(busyUntil <= (pause.index ?? 0), "applied during a pause");
      },
    };
    const pausing = new ApplyPause(applier, () => {
      pause.isCopied = true;
      situations.reach("inside a slice", applier.position.index < passed);
      return { chunks: applier.position.index };
    });
    const copies = [];
    /** Notes what the copy must be, before the call that decides it. */
    const foresee = () => {
      if (busyUntil !== undefined || !(applier.position.index >= pause?.index)) return;
      if (applier.position.index === pause.index) pause.expected = pause.index;
      else [ended, pause] = [pause, undefined];
    };
    const steps = {
      slice() {
        if (applier.position.index < passed) return;
        const kind = isLikely(0.1) ? EntryKind.CONFIGURATION : EntryKind.COMMAND;
        const entries = Array.from({ length: between(1, 5) }, () => ({ index: ++passed }));
        pick(entries).kind = kind;
        situations.reach("members change", kind === EntryKind.CONFIGURATION && pause?.index > 0);
        if (kind === EntryKind.CONFIGURATION) pause = undefined;
        pausing.apply(entries);
      },
      done() {
        if (busyUntil === undefined) return;
        [applier.position, busyUntil] = [{ index: busyUntil }, undefined];
        foresee();
        pausing.done();
      },
      restore() {
        situations.reach("held entries replaced", (busyUntil ?? applier.position.index) < passed);
        busyUntil = passed += between(1, 3);
        pausing.restoring();
      },
      pause() {
        [ended, pause] = [pause, { handle: pausing.pause(), expected: null }];
      },
      copy() {
        const own = pause;
        if (own === undefined || own.index !== undefined) return;
        own.index = applier.position.index + between(-1, 5);
        situations.reach("too late", own.index < applier.position.index);
        foresee();
        copies.push(own.handle.copyAt(own.index).then((copy) => [copy?.chunks ?? null, own.expected]));
      },
      dispose() {
        const own = pause;
        pause = undefined;
        own?.handle[Symbol.dispose]();
      },
      disposeAgain: () => ended?.handle[Symbol.dispose](),
    };
    const names = [...Object.keys(steps), "slice", "slice", "done", "done", "copy"];
    for (const name of [...Array.from({ length: 80 }, () => pick(names)), "dispose", "done", "done"]) {
      steps[name]();
      if (pause?.isCopied) [ended, pause] = [pause, undefined];
    }
    assert.equal(applier.position.index, passed);
    for (const [found, expected] of await Promise.all(copies)) assert.equal(found, expected);
  });
  t.deepEqual(situations.missed, []);
});
