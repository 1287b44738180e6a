import { checkStateMachine } from "@coterie/log-engine/testing";
import test from "ava";
import { limits } from "../src/core/limits.ts";
import { coordinationMachine } from "../src/core/machine.ts";
import { CoordinationModel } from "./model.ts";

/** Lowers the limits during a test, so that drawn commands reach them. */
function lowerLimits(t) {
  const before = { ...limits };
  Object.assign(limits, {
    treeBytesMax: 100,
    filesMax: 9,
    sessionsMax: 4,
    requestsMax: 3,
    manyRequestsMax: 5,
    cachesMax: 2,
    pageMax: 2,
    changesMax: 12,
  });
  t.teardown(() => Object.assign(limits, before));
}

const paths = ["/a", "/a/b", "/a/c", "/a/b/d", "/e", "/acl/ops", "/acl"];
const clients = ["x", "y"];
const names = ["lock", "door"];

function drawCommand(random, machine, { index }) {
  const pick = (items) => items[random.between(0, items.length - 1)];
  const isLikely = (probability) => random.float() < probability;
  const path = pick(paths);
  const open = Array.from({ length: index }, (_, i) => i + 1).filter(
    (session) => machine.query({ type: "news", session, after: 0, told: [] }) !== null,
  );
  const session = isLikely(0.95) ? (pick(open) ?? 1) : random.between(1, index);
  const request = random.between(1, 5);
  const revision = machine.query({ type: "revision" });
  const file = machine.query({ type: "read", path });
  const expected = isLikely(0.6) ? undefined : pick([0, file?.revision ?? 0, revision]);
  const token = Math.max(
    0,
    ...open.flatMap((one) =>
      machine.query({ type: "news", session: one, after: 0, told: [] }).held.map(([, token]) => token),
    ),
  );
  const holding = isLikely(0.8) ? undefined : { name: pick(names), token: isLikely(0.8) ? token : revision };
  const content = path === "/acl/ops" ? pick(["x", "y", "x y", "*"]) : "z".repeat(random.between(0, 9));
  const owner = isLikely(0.7) ? null : session;
  const list = () => pick(["ops", "*", undefined]);
  const change = () => {
    const type = pick(["write", "write", "remove", "check"]);
    const about = { type, path: pick(paths), expected: isLikely(0.8) ? undefined : pick([0, revision]) };
    return type === "write"
      ? { ...about, content: "t", isEphemeral: owner !== null && isLikely(0.5) }
      : about;
  };
  const acquire = () => ({
    type: "acquire",
    session,
    request,
    name: pick(names),
    mayWait: isLikely(0.7),
    places: pick([1, 2, Number.POSITIVE_INFINITY]),
    delayMs: pick([0, 300]),
    ...(isLikely(0.3) && { isOneOfMany: true }),
  });
  const write = () => ({ type: "write", path, content, expected, session: owner, holding });
  const command = pick([
    ...[write, write, write, acquire, acquire, acquire],
    () => ({ type: "open", client: pick(["member", ...clients]), ttlMs: random.between(300, 2_000) }),
    () => ({
      type: "keep-alive",
      session,
      live: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10].filter(() => isLikely(0.8)),
      upTo: random.between(0, 10),
      seen: random.between(0, revision),
    }),
    () => ({ type: pick(["close", "close", "revoke"]), session: isLikely(0.3) ? session : 0 }),
    () => ({ type: "release", session, request }),
    () => ({ type: "cache", session, request: request + 5, folder: pick(["/", ...paths]) }),
    () => ({ type: "remove", path, expected, holding }),
    () => ({
      type: "together",
      changes: Array.from({ length: random.between(1, 4) }, change),
      session: owner,
      holding,
    }),
    () => ({
      type: "acl",
      path: pick(["/", ...paths]),
      acl: { read: list(), write: list(), change: list() },
      expected: isLikely(0.8) ? undefined : 0,
    }),
  ])();
  if (command.type === "open")
    return command.client === "member" ? command : { ...command, as: command.client };
  // A member verifies the names of clients. Members' own commands have no name.
  const client = clients.find((as) =>
    machine.query({ type: "news", session: command.session, after: 0, told: [], as }),
  );
  const as =
    typeof command.session === "number" && isLikely(0.95) ? client : pick([undefined, undefined, ...clients]);
  return as === undefined ? command : { ...command, as };
}

test.serial(
  "drawn commands: files, locks, caches and rights are as documented, on members and restored copies",
  async (t) => {
    lowerLimits(t);
    let model = new CoordinationModel();
    let before = 0;
    await t.notThrowsAsync(
      checkStateMachine({
        create(emit) {
          const granted = [];
          const machine = coordinationMachine({
            granted(grant) {
              granted.push(grant);
              emit(grant);
            },
            changed: () => {},
            awaited: (session) => emit(session),
          });
          return Object.assign(machine, { granted });
        },
        model() {
          model = new CoordinationModel();
          before = 0;
          return model;
        },
        isRefused: (result) => "refused" in result,
        inspect(machine) {
          t.deepEqual(machine.granted.splice(0), model.granted);
          model.compare(machine, before);
          before = model.revision;
        },
        pauseMsMax: 200,
        seeds: 5,
        draw: drawCommand,
      }),
    );
  },
);

test.serial("thousands of sessions, locks, caches and files leave nothing behind", (t) => {
  lowerLimits(t);
  const machine = coordinationMachine({ granted: () => {}, changed: () => {}, awaited: () => {} });
  let index = 0;
  const run = (command) => machine.apply(command, { index: ++index, time: index });
  const cycle = () => {
    const sessions = ["x", "y"].map((client) => run({ type: "open", client, ttlMs: 20 }).session);
    for (const session of sessions) {
      run({ type: "acquire", session, request: 1, name: "lock", mayWait: true, places: 1, delayMs: 5 });
      run({ type: "cache", session, request: 2, folder: "/a" });
      run({ type: "write", path: `/a/${index}`, content: "", session });
    }
    run({ type: "close", session: sessions[0] });
    index += 50;
    run({ type: "remove", path: "/a" });
  };
  const size = () => Buffer.concat([...machine.snapshot()]).length;
  for (let i = 0; i < 100; i++) cycle();
  const before = size();
  for (let i = 0; i < 300; i++) cycle();
  t.true(size() < before + 200, "only numbers have grown");
});
