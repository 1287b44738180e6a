import assert from "node:assert/strict";
import { depth, isShort } from "@coterie/test-support";
import { origins, Situations, swarm } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { Members } from "../../simulation/members.ts";
import { State } from "../../src/gen/membership.ts";

const ids = ["n1", "n2", "n3", "n4", "n5"];
const step = (name, fields = {}) =>
  fc.record({ name: fc.constant(name), id: fc.constantFrom(...ids), ...fields });
const run = step("run", { ms: fc.constantFrom(1, 300, 2_000, 9_000) });
const steps = swarm(
  [
    run,
    run,
    step("update", { length: fc.constantFrom(1, 300) }),
    step("stop", { leaves: fc.boolean() }),
    step("start", { isWiped: fc.boolean(), moves: fc.boolean() }),
    fc.oneof(step("cut"), step("heal"), step("lose", { loss: fc.constantFrom(0, 0.3) })),
    step("pause", { ms: fc.constantFrom(400, 8_000) }),
  ],
  25,
);
const limits = fc.record({
  indirectProbes: fc.constantFrom(1, 3),
  retransmitMult: fc.constantFrom(1, 4),
  gossipFanout: fc.constantFrom(1, 3),
  syncIntervalMs: fc.constantFrom(3_000, 30_000),
  membersMax: fc.constantFrom(ids.length, 100),
  buddy: fc.boolean(),
});

test("after any faults, every member knows the running members as they are, and has reported each change", async (t) => {
  const situations = new Situations(
    ...["joined", "suspected", "failed", "left", "updated"],
    ...["a lost disk", "a new address", "a running member counts as failed"],
  );
  const property = fc.property(steps, limits, origins, fc.nat(), (plan, settings, origin, seed) => {
    /** The members that each member's listener knows of. */
    const heard = new Map(ids.map((id) => [id, new Set()]));
    const told = ({ by, change, about }) => {
      situations.reach(change);
      situations.reach("a running member counts as failed", change === "failed" && cores.isUp(about));
      if (by === about) return;
      assert.equal(
        heard.get(by).has(about),
        change !== "joined",
        `${by} reports that ${about} has ${change}`,
      );
      if (change === "failed" || change === "left") heard.get(by).delete(about);
      else heard.get(by).add(about);
    };
    const cluster = new Members({ seed, settings, told });
    const { cores } = cluster;
    const pass = (ms) => cores.run(cores.now + ms);
    cores.now = origin;
    cluster.startAll(ids.length);
    pass(2_000);
    const truth = new Map(ids.map((id) => [id, { address: `memory://${id}`, metadata: [] }]));
    let serial = 0;
    const actions = {
      run: ({ ms }) => pass(ms),
      update({ id, length }) {
        if (!cores.isUp(id)) return;
        truth.get(id).metadata = new Array(length).fill(++serial);
        cluster.core(id).states.update(Uint8Array.from(truth.get(id).metadata));
        cores.touch(id);
      },
      stop({ id, leaves }) {
        // The first member is the seed, through which a member finds the others.
        if (!cores.isUp(id) || id === "n1") return;
        if (leaves) {
          cluster.core(id).leave();
          cores.touch(id);
          cores.until(() => cluster.core(id).hasLeft, 3_000);
        }
        cores.stop(id);
      },
      start({ id, isWiped, moves }) {
        if (id === "n1") return;
        const address = moves && !cores.isUp(id) ? `memory://${id}-${++serial}` : truth.get(id).address;
        situations.reach("a new address", address !== truth.get(id).address);
        situations.reach("a lost disk", isWiped);
        cores.stop(id);
        heard.get(id).clear();
        truth.set(id, { address, metadata: [] });
        cluster.start(id, ["n1"], { address, ...(isWiped && { epoch: 1 }) });
      },
      cut: ({ id }) => cluster.partition([id], ids),
      heal: () => cluster.cut.clear(),
      lose: ({ loss }) => Object.assign(cluster, { loss }),
      pause: ({ id, ms }) => cores.pause(id, ms),
    };
    for (const next of plan) actions[next.name](next);
    cluster.cut.clear();
    cluster.loss = 0;
    const running = ids.filter((id) => cores.isUp(id));
    const viewOf = (by) =>
      running.map((about) => {
        const { address, metadata, state } = cluster.core(by).states.members.get(about)?.record ?? {};
        return about === by || `${[heard.get(by).has(about), state, address, metadata]}`;
      });
    const truthOf = (by) =>
      running.map((about) => about === by || `${[true, State.ALIVE, ...Object.values(truth.get(about))]}`);
    const agrees = () =>
      cluster.agree(running) &&
      running.every(
        (by) => heard.get(by).size === running.length - 1 && `${viewOf(by)}` === `${truthOf(by)}`,
      );
    for (let waited = 0; waited < 300 && !agrees(); waited++) pass(1_000);
    assert.deepEqual(running.map(viewOf), running.map(truthOf));
    assert.ok(agrees(), "a member that has stopped is still shown");
  });
  await fc.assert(property, { numRuns: depth(50) });
  t.deepEqual(isShort ? [] : situations.missed, []);
});
