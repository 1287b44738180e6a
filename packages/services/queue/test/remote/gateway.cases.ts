import { OptionError } from "@coterie/host";
import { Access } from "@coterie/service-kit/internal/gateway";
import { encodePooled } from "@coterie/state-machine";
import { depth, isShort } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { Machine } from "../../src/core/machine.ts";
import { causeOf } from "../../src/node/retries/stored-error.ts";
import { ClientCommands } from "../../src/remote/gateway/client-commands.ts";
import { ClientQueries } from "../../src/remote/gateway/client-queries.ts";
import { Permissions } from "../../src/remote/gateway/permissions.ts";
import { commandFields, gatewayFields, queryFields } from "../../src/remote/gateway/request-fields.ts";
import { laggingNodes } from "../support/lagging-nodes.ts";

const put = { body: Uint8Array.of(0), priority: 1, key: "k", delayMs: 1, ttlMs: 50, isAside: true };
const chunk = encodePooled("chunk");
const child = { body: put.body, queue: "q", parent: 0, dueAt: 5 };
const ending = {
  id: 1,
  attempt: 1,
  how: "refused",
  retryAfterMs: 0,
  reason: "r",
  error: "{}",
  result: put.body,
};
/** Every request takes the fields that it needs from here. */
const valid = {
  queue: "q",
  to: "r",
  customId: "i",
  held: true,
  settings: { attemptsMax: 2, deadLetters: "r", subjects: ["s.#"], holdMsMax: 5, rateMax: 9, ageingMs: 5 },
  messages: [{ body: put.body }, { ...put, id: "i", keep: true, keepMs: 9 }],
  puts: [
    { ...put, queue: "q", usesReserve: true },
    { body: put.body, queue: "r", id: "b", replace: true },
  ],
  message: { ...put, subject: "s.t" },
  flows: [[{ ...put, queue: "r", id: "f" }, child, { ...child, parent: 1 }]],
  endings: [ending],
  definitions: [{ rateMax: 3, subjects: ["s.#"] }],
  after: { place: "ready", id: 1, priority: 0, key: "" },
  ...{ isPaused: false, ids: [1, 2], id: 1, delayMs: 3, leaseMs: 100, consumer: 1, prefetch: 2, wants: 1 },
  ...{ mayWait: true, limit: 2, search: "", wanted: ["ready"], key: "k" },
  ...{
    attempt: 1,
    from: 0,
    progress: chunk,
    chunks: [chunk],
    tags: ["t"],
    states: ["done"],
    since: 1,
    until: 9,
    below: 9,
  },
  // Only nodes may decide these.
  ...{ version: 9, supports: 1, at: 7, client: "a", epoch: 9 },
};
const odd = [
  undefined,
  null,
  Number.NaN,
  -1,
  0,
  1,
  2,
  0.5,
  1e308,
  Number.POSITIVE_INFINITY,
  1n,
  "",
  "q",
  "\ud800",
];
odd.push("x".repeat(300), "__proto__", true, [], [[]], [null], {}, { length: 1 }, new Map(), put.body);

function pathsOf(value, path = []) {
  const isPlain = Array.isArray(value) || value?.constructor === Object;
  const inner = isPlain ? Object.entries(value).flatMap(([key, one]) => pathsOf(one, [...path, key])) : [];
  return path.length === 0 ? inner : [path, ...inner];
}

const types = [...Object.keys(commandFields), ...Object.keys(queryFields)];
const requests = fc
  .constantFrom(...types, "tick", "receive", "forwarded", "upgrade", "forget-ids")
  .chain((type) => {
    const names = Object.keys(commandFields[type] ?? queryFields[type] ?? {});
    const paths = pathsOf(valid).filter(([name]) => names.includes(name));
    const change = fc.tuple(fc.constantFrom(["session"], ...paths), fc.constantFrom(...odd));
    return fc.tuple(fc.constant(type), fc.array(change, { maxLength: 1 }));
  });

test("no request that a gateway accepts throws in the state machine, or sets what only nodes may decide", async (t) => {
  const { a: node, clock, until } = await laggingNodes();
  await until(node.open("r", { rateMax: 5 }));
  const { machine } = node;
  const permissions = new Permissions();
  const [commands, queries] = [
    new ClientCommands(node, permissions, clock),
    new ClientQueries(node, permissions),
  ];
  const caller = { id: "token.client", access: new Access("token", "all"), charge() {} };
  const accepted = new Set();
  let [index, refused] = [100, 0];
  const send = async ([type, changes]) => {
    const session = [...machine.state.sessions.keys()].at(-1) ?? 0;
    const held = machine.state.queues.get("q")?.places.held.minKey() ?? ending;
    const endings = [
      {
        ...ending,
        id: held.id,
        attempt: held.attempt,
        ...(type === "acknowledge-late" && { how: "acknowledged", queue: "q" }),
      },
    ];
    const sent = structuredClone({
      ...valid,
      type,
      session,
      endings,
      ...(type === "report" && { id: held.id, attempt: held.attempt }),
      ...(type === "list-queues" && { after: "" }),
    });
    for (const [path, value] of changes)
      path.slice(0, -1).reduce((at, key) => Object(at[key]), sent)[path.at(-1)] = value;
    const names = Object.keys(commandFields[type] ?? queryFields[type] ?? {});
    if (type in commandFields) names.push(...gatewayFields);
    for (const name in sent) if (name !== "type" && !names.includes(name)) delete sent[name];
    let request = null;
    try {
      request =
        type in queryFields ? queries.queryOf(sent, caller) : await commands.commandOf(sent, { caller });
    } catch (error) {
      if (!(error instanceof OptionError || error.code === "QUEUE_FLOW_CONFLICT")) throw error;
      return void refused++;
    }
    accepted.add(type);
    if (type in queryFields) return void queries.answerOf(request);
    const { version = 0, supports = machine.version, at = clock.wall(), client = caller.id } = request;
    const versions = {
      declare: 11,
      "acknowledge-late": 11,
      "cancel-id": 10,
      put: 10,
      publish: 10,
      "put-batch": 10,
      "cancel-message": 7,
      report: 7,
    };
    const versionMax = versions[type] ?? 3;
    if (version > versionMax || supports !== machine.version || at !== clock.wall() || client !== caller.id)
      throw new Error(`The gateway has passed on a field of ${type}.`);
    machine.apply(machine.commands.decode(machine.commands.encode(request)), { index: ++index, time: index });
    for (const message of machine.state.delivered) causeOf(message.error);
  };
  for (const type of types) await send([type, []]);
  await fc.assert(fc.property(requests, send), { numRuns: depth(2_000), endOnFailure: true });
  t.deepEqual([...accepted].sort(), types.toSorted());
  t.true(isShort || (refused > 200 && machine.state.turn > 10), `${refused} ${machine.state.turn}`);
  const copy = new Machine();
  await copy.restore(ReadableStream.from(machine.snapshot()));
  t.is(copy.digest(), machine.digest());
});
