import test from "ava";
import { TokenRingCore } from "../src/core/token-ring-core.ts";

/** Node b of a, b and c. */
function create(joined = 0) {
  const times = { resendIntervalMs: 100, hopIntervalMs: 5, lostAfterMs: 2_000 };
  return new TokenRingCore({ ...times, id: "b", nodes: ["a", "b", "c"], process: 1, joined });
}

const token = (generation, hop, ring = ["a", "b", "c"]) => ({
  $case: "token",
  value: { turn: { generation, hop }, ring, quietMs: 0 },
});
const text = ({ $case, value }) =>
  $case === "token"
    ? `token ${value.turn.generation}.${value.turn.hop}`
    : `${$case} ${value.generation === undefined ? value : `${value.generation}.${value.hop}`}`;

/** Carries out all effects, and describes them. Writes end at once. */
function effectsOf(core, now) {
  const done = [];
  const carryOut = (effects) => {
    for (const effect of effects) {
      done.push(effect.type === "send" ? `${effect.to} ${text(effect.message.kind)}` : effect.type);
      if (effect.type === "persist") carryOut(effect.whenDurable);
      if (effect.type === "stored") core.stored(effect.generation, now);
    }
  };
  for (let effects = core.drain(); effects.length > 0; effects = core.drain()) carryOut(effects);
  return done.filter((what) => what !== "stored");
}

/** How node b got into its situation, at time 0. */
const situations = {
  "a node that has just started": () => create(),
  "a restarted node": () => create(3),
  "an idle holder": (core = create()) => {
    core.receive("a", { kind: token(3, 5) }, 0);
    return core;
  },
  "a holder of the lock": (core = create()) => {
    core.enter(0);
    return situations["an idle holder"](core);
  },
  "a node that has passed the token on": (core = situations["an idle holder"]()) => {
    effectsOf(core, 0);
    core.advance(5);
    core.receive("c", { kind: { $case: "taken", value: { generation: 3, hop: 6 } } }, 5);
    return core;
  },
  "a node that looks for the token": (core = situations["a node that has passed the token on"]()) => {
    core.advance(2_305);
    return core;
  },
};
/** What a node does when it gets a message from a, and whether it has the token afterwards. */
const reactions = {
  "a node that has just started": {
    "seen 2": ["", false],
    "token 2.9": ["a taken 2.9, persist", true],
    "token 3.5": ["a taken 3.5, persist", true],
    "token 3.8": ["a taken 3.8, persist", true],
    "token 4.1": ["a taken 4.1, persist", true],
    "seek 3": ["", false],
    "join 3": ["", false],
    "seen 3": ["", false],
    "seek 4": ["", false],
    "join 4": ["", false],
    "seen 4": ["", false],
  },
  "a restarted node": {
    "seen 2": ["a seen 3", false],
    "token 2.9": ["a taken 2.9", false],
    "token 3.5": ["a taken 3.5", false],
    "token 3.8": ["a taken 3.8", false],
    "token 4.1": ["a taken 4.1, persist", true],
    "seek 3": ["", false],
    "join 3": ["", false],
    "seen 3": ["", false],
    "seek 4": ["", false],
    "join 4": ["", false],
    "seen 4": ["", false],
  },
  "an idle holder": {
    "seen 2": ["a seen 3", true],
    "token 2.9": ["a taken 2.9", true],
    "token 3.5": ["a taken 3.5", true],
    "token 3.8": ["a taken 3.8", true],
    "token 4.1": ["a taken 4.1, persist", true],
    "seek 3": ["a seen 3", true],
    "join 3": ["", true],
    "seen 3": ["", true],
    "seek 4": ["a seen 3", true],
    "join 4": ["", true],
    "seen 4": ["", false],
  },
  "a holder of the lock": {
    "seen 2": ["a seen 3", true],
    "token 2.9": ["a taken 2.9", true],
    "token 3.5": ["a taken 3.5", true],
    "token 3.8": ["a taken 3.8, expelled", true],
    "token 4.1": ["a taken 4.1, expelled, persist", true],
    "seek 3": ["a seen 3", true],
    "join 3": ["", true],
    "seen 3": ["", true],
    "seek 4": ["a seen 3", true],
    "join 4": ["", true],
    "seen 4": ["expelled", false],
  },
  "a node that has passed the token on": {
    "seen 2": ["a seen 3", false],
    "token 2.9": ["a taken 2.9", false],
    "token 3.5": ["a taken 3.5", false],
    "token 3.8": ["a taken 3.8", true],
    "token 4.1": ["a taken 4.1, persist", true],
    "seek 3": ["a seen 3", false],
    "join 3": ["", false],
    "seen 3": ["", false],
    "seek 4": ["a seen 3", false],
    "join 4": ["", false],
    "seen 4": ["", false],
  },
  "a node that looks for the token": {
    "seen 2": ["a seen 3", false],
    "token 2.9": ["a taken 2.9", false],
    "token 3.5": ["a taken 3.5", false],
    "token 3.8": ["a taken 3.8", true],
    "token 4.1": ["a taken 4.1, persist", true],
    "seek 3": ["a seen 3", false],
    "join 3": ["", false],
    "seen 3": ["", false],
    "seek 4": ["persist, a join 4", false],
    "join 4": ["persist", true],
    "seen 4": ["", false],
  },
};

const kinds = [
  ...[token(2, 9), token(3, 5), token(3, 8), token(4, 1)],
  { $case: "seen", value: 2 },
  ...[3, 4].flatMap((value) => ["seek", "join", "seen"].map(($case) => ({ $case, value }))),
];

for (const [name, expected] of Object.entries(reactions))
  test(`token ring: how ${name} reacts to each message`, (t) => {
    const now = name === "a node that looks for the token" ? 2_310 : 10;
    const found = {};
    for (const kind of kinds) {
      const core = situations[name]();
      effectsOf(core, now);
      core.receive("a", { kind }, now);
      const effects = effectsOf(core, now).join(", ");
      core.enter(now);
      found[text(kind)] = [effects, effectsOf(core, now).includes("entered")];
    }
    t.deepEqual(found, expected);
  });

test("token ring: a node helps to replace the token once it has not seen it for half of lostAfterMs", (t) => {
  for (const [now, answer] of [
    [1_004, "a seen 3"],
    [1_005, "persist, a join 4"],
  ]) {
    const core = situations["a node that has passed the token on"]();
    effectsOf(core, 5);
    core.receive("a", { kind: { $case: "seek", value: 4 } }, now);
    t.is(effectsOf(core, now).join(", "), answer);
    // The answer may be lost, so the question is repeated. Another node gets another answer.
    core.receive("a", { kind: { $case: "seek", value: 4 } }, now);
    t.is(effectsOf(core, now).join(", "), answer.replace("persist, ", ""));
    core.receive("c", { kind: { $case: "seek", value: 4 } }, now);
    t.regex(effectsOf(core, now).join(), /^c seen/);
  }
});

test("token ring: of two nodes that propose the same generation, the lower id continues", (t) => {
  const core = situations["a node that looks for the token"]();
  t.deepEqual(effectsOf(core, 2_305).slice(-2), ["a seek 4", "c seek 4"]);
  core.receive("c", { kind: { $case: "seek", value: 4 } }, 2_310);
  t.deepEqual(effectsOf(core, 2_310), ["c seek 4"]);
  core.receive("a", { kind: { $case: "seek", value: 4 } }, 2_310);
  t.deepEqual(effectsOf(core, 2_310), ["persist", "a join 4"]);
});

test("token ring: a proposal is repeated only at nodes that have not joined", (t) => {
  const nodes = ["a", "b", "c", "d", "e"];
  const core = new TokenRingCore({
    ...{ id: "a", nodes, process: 1, joined: 0 },
    ...{ resendIntervalMs: 100, hopIntervalMs: 5, lostAfterMs: 2_000 },
  });
  for (const id of nodes) core.receive(id, { kind: { $case: "started", value: false } }, 0);
  core.advance(0);
  t.deepEqual(effectsOf(core, 0), ["b seek 1", "c seek 1", "d seek 1", "e seek 1"]);
  core.receive("c", { kind: { $case: "join", value: 1 } }, 50);
  core.advance(100);
  t.deepEqual(effectsOf(core, 100), ["b seek 1", "d seek 1", "e seek 1"]);
  core.receive("d", { kind: { $case: "join", value: 1 } }, 150);
  t.deepEqual(effectsOf(core, 150), ["persist"]);
  core.advance(155);
  t.deepEqual(effectsOf(core, 155), ["c token 1.2"]);
});
