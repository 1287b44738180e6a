import { checkStateMachine } from "@coterie/log-engine/testing";
import { allowMissIfShort, depth } from "@coterie/test-support";
import test from "ava";
import { limits } from "../src/core/limits.ts";
import { coordinationMachine } from "../src/core/machine.ts";
import { CoordinationModel, situations } from "./support/model.ts";

const usualLimits = { ...limits };
const restoreLimits = (t) => t.teardown(() => Object.assign(limits, usualLimits));

/** `/ab` begins like `/a`, but is not in that folder. */
const paths = ["/a", "/a/b", "/a/c", "/a/b/d", "/ab", "/acl/ops", "/acl", "/locks/door", "/locks"];
const clients = ["x", "y"];

function drawCommand(model, { pick, isLikely, between, oneOf, uses, settings }) {
  const names = ["lock", "door", "gate"].slice(0, settings.locks);
  const somePath = () => pick(uses("rights") ? paths : paths.slice(0, 5));
  const path = isLikely(0.03) ? "/" : somePath();
  const session = (isLikely(0.97) && pick([...model.sessions.keys()])) || 1;
  const revoked = pick([...model.sessions].filter(([, { isRevoked }]) => isRevoked))?.[0];
  const request = between(1, 6);
  const { revision } = model;
  const near = (number = 0) => (isLikely(0.7) ? undefined : pick([0, number, number, number + 1, revision]));
  const expected = near(model.files.get(path)?.revision);
  const name = pick(names);
  const token = model.locks.get(name)?.token ?? revision;
  const holding =
    uses("holding") && isLikely(0.3) ? { name, token: token + pick([0, 0, 0, -1, 1]) } : undefined;
  const contentOf = (at) => {
    const text =
      at === "/acl/ops"
        ? pick(["x", "y", "x y", "y\nx", "xy", "*"])
        : "z".repeat(between(0, pick([9, 9, 40])));
    return isLikely(0.3) ? new TextEncoder().encode(text) : text;
  };
  const owner = isLikely(settings.ephemeral) ? session : null;
  const list = () => pick(["ops", "ops", "*", "*", "*", "missing", undefined]);
  const acl = (at) => ({
    type: "acl",
    path: at,
    acl: { read: list(), write: list(), change: list() },
    expected: near(model.files.get(at)?.aclRevision),
  });
  const change = () => {
    const [type, at] = [pick(["write", "write", "remove", "check"]), somePath()];
    const about = { type, path: at, expected: near(model.files.get(at)?.revision) };
    return type === "write"
      ? { ...about, content: contentOf(at), isEphemeral: owner !== null && isLikely(0.5) }
      : about;
  };
  const open = () => ({
    type: "open",
    client: pick(["member", ...clients]),
    ttlMs: between(3, settings.ttlMsMax),
  });
  if (uses("rights") && revision === 0) return acl("/");
  const command =
    model.sessions.size < 2 && isLikely(0.7)
      ? open()
      : oneOf({
          open,
          write: [
            3,
            () => ({ type: "write", path, content: contentOf(path), expected, session: owner, holding }),
          ],
          acquire: [
            settings.isCrowded ? 16 : 4,
            () => ({
              type: "acquire",
              session,
              request,
              name,
              mayWait: isLikely(0.8),
              places: settings.isCrowded || uses("shared") ? pick([1, 2, 2, 3, Number.POSITIVE_INFINITY]) : 1,
              delayMs: pick([0, between(1, 6), between(1, 30)]),
              ...(isLikely(0.3) && { isOneOfMany: true }),
            }),
          ],
          "keep-alive": [
            2,
            () => ({
              type: "keep-alive",
              session,
              live: Array.from({ length: 10 }, (_, i) => i + 1).filter(() => isLikely(0.8)),
              upTo: between(0, 10),
              ...(isLikely(0.9) && { seen: pick([revision, between(0, revision)]) }),
            }),
          ],
          close: [revoked ? 3 : 0.4, () => ({ type: "close", session: revoked ?? session })],
          revoke: [0.5, () => ({ type: "revoke", session })],
          release: [settings.isCrowded ? 8 : 1, () => ({ type: "release", session, request })],
          cache: () => ({ type: "cache", session, request: between(7, 10), folder: pick(["/", path, path]) }),
          remove: () => ({ type: "remove", path, expected, holding }),
          together: () => ({
            type: "together",
            changes: Array.from({ length: between(1, 4) }, change),
            session: owner,
            holding,
          }),
          acl: () => (uses("rights") ? acl(pick(["/", path, path])) : undefined),
        });
  // A member verifies the names of clients. Members' own commands have no name.
  const client = command.client ?? model.sessions.get(command.session)?.client;
  const as = client && isLikely(0.9) ? client : pick(["member", "member", ...clients]);
  return as === "member" || !uses("rights") ? command : { ...command, as };
}

test.serial(
  "drawn commands: files, locks, caches and rights are as documented, on members and restored copies",
  async (t) => {
    restoreLimits(t);
    let model = null;
    await t.notThrowsAsync(
      checkStateMachine({
        seeds: depth(110),
        commands: 70,
        // Short times, so that commands arrive just before and just when leases and delays end.
        pauseMsMax: 3,
        situations,
        settings(random) {
          const drawn = {
            treeBytesMax: random.between(30, 200),
            filesMax: random.between(3, 12),
            sessionsMax: random.between(2, 5),
            requestsMax: random.between(2, 4),
            manyRequestsMax: 5,
            cachesMax: random.between(1, 3),
            pageMax: random.between(1, 4),
            changesMax: random.between(2, 12),
          };
          Object.assign(limits, drawn);
          return {
            ...drawn,
            ephemeral: random.between(0, 2) * 0.45,
            // Many callers ask for the same locks, each with its own options.
            isCrowded: random.float() < 0.25,
            locks: random.between(1, 3),
            ttlMsMax: random.between(10, 80),
          };
        },
        create(emit) {
          const own = { changed: [], nowMs: 777 };
          const listener = {
            granted: (granted) => emit({ granted }),
            awaited: (awaited) => emit({ awaited }),
            revoked: (revoked) => emit({ revoked }),
            // A restored copy may report a change that is none.
            changed: (revision) => own.changed.push(revision),
          };
          return Object.assign(
            coordinationMachine(listener, () => own.nowMs),
            { own },
          );
        },
        model: ({ reach }) => (model = new CoordinationModel(reach)),
        draw: (_random, _machine, _at, run) => drawCommand(model, run),
        isRefused: (result) => "refused" in result,
        inspect: (machine, command, _result, run, { emitted }) =>
          model.compare(machine, command, emitted, run),
      }).catch(allowMissIfShort),
    );
  },
);

test.serial("thousands of sessions, locks, caches and files leave nothing behind", (t) => {
  restoreLimits(t);
  Object.assign(limits, { changesMax: 12 });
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
