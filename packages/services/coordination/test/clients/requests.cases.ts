// What a member makes of the requests of clients that have no copy of the state.
import test from "ava";
import { clientRequests, codecs } from "../../src/node/clients/client-requests.ts";
import { continueAfter, isUnchanged } from "../../src/node/clients/long-poll.ts";

/** Returns the command or query that reaches the member's log, with the options of the call. */
async function passed(request, { from = "client", isFresh = true } = {}) {
  let reached = null;
  const take = async (...given) => {
    reached = given;
  };
  const clientHandler = clientRequests({ propose: take, read: take }, {}, {}, (node) => node === "member");
  if (commands.some(({ type }) => type === request.type && (type !== "acl" || "acl" in request)))
    await clientHandler.order(codecs.command.encode(request), from, {});
  else await clientHandler.ask(codecs.query.encode({ query: request, isFresh, waits: false }), from, {});
  return reached;
}

const [path, holding] = ["/a", { name: "lock", token: 9 }];
const changes = [
  { type: "write", path, content: Uint8Array.of(1), isEphemeral: true, expected: 0 },
  { type: "write", path, content: "", isEphemeral: false, expected: undefined },
  { type: "remove", path, expected: 4 },
  { type: "check", path, expected: 5 },
];
const many = Array.from({ length: 10_101 }, (_, i) => i);
const commands = [
  { type: "open", client: "client", ttlMs: 3_600_000 },
  { type: "keep-alive", session: 1, live: many, upTo: 3, seen: 4 },
  { type: "close", session: 1 },
  { type: "revoke", session: 1 },
  { type: "acquire", session: 1, request: 2, name: "lock", mayWait: true, places: 3, delayMs: 4 },
  {
    type: "acquire",
    session: 1,
    request: 2,
    name: "lock",
    mayWait: false,
    places: 1,
    delayMs: 0,
    isOneOfMany: true,
  },
  { type: "release", session: 1, request: 2 },
  { type: "cache", session: 1, request: 2, folder: path },
  { type: "write", path, content: "x", expected: 2, session: 1, holding },
  { type: "write", path, content: "x", expected: undefined, session: null, holding: undefined },
  { type: "remove", path, expected: 2, holding },
  { type: "together", changes, session: 1, holding },
  { type: "acl", path, acl: { read: "a", write: "b", change: "*" }, expected: 0 },
];
const questions = [
  { type: "read", path },
  { type: "acl", path },
  { type: "list", path, after: "b", limit: 2 },
  { type: "list", path, after: undefined, limit: 1_000 },
  { type: "changes", path, after: 2 },
  { type: "locks", after: "b", limit: 2 },
  { type: "sessions", after: 1, limit: 2 },
  { type: "revision" },
  { type: "settled", paths: many.slice(0, 1_001).map((i) => `/${i}`), revision: 2 },
  { type: "news", session: 1, after: 2, told: [3] },
];

test("each request reaches the log with all its fields and no others, and with the name of its client", async (t) => {
  for (const request of [...commands, ...questions]) {
    const sent = { ...request, as: "another", ...(request.client && { client: "another" }) };
    t.deepEqual((await passed(sent))[0], { ...request, as: "client" });
    await t.throwsAsync(passed({ ...sent, later: 1 }), { code: "COTERIE_UNSUPPORTED", message: /later/ });
  }
  t.deepEqual(await passed(questions[0], { from: "member" }), [
    questions[0],
    { consistency: "linearizable" },
  ]);
  t.is((await passed(questions[0], { isFresh: false }))[1].consistency, "stale");
  t.like(await passed({ type: "open", ttlMs: 0 }), [{ ttlMs: 100 }]);
});

test("no request with an invalid field reaches the log", async (t) => {
  const numbers = [-1, 0.5, "1"];
  const invalid = {
    ...Object.fromEntries(
      ["session", "request", "upTo", "seen", "expected", "revision", "places"].map((name) => [name, numbers]),
    ),
    ...Object.fromEntries(["live", "told"].map((name) => [name, [5, [-1], Array(100_001).fill(1)]])),
    path: ["a", 5],
    folder: ["/a/"],
    paths: [["a"]],
    content: [5, "x".repeat(262_145)],
    name: ["", 5],
    delayMs: [-1, 60_001],
    ttlMs: [3_600_001, "1"],
    limit: [0, 1_001],
    holding: [
      { name: "", token: 1 },
      { name: "lock", token: -1 },
    ],
    acl: [{ owner: "a" }, { read: "a/b" }],
    changes: [
      5,
      Array(1_001).fill(changes[3]),
      ...[{ path: "a" }, { content: 5 }, { expected: -1 }].map((part) => [{ ...changes[0], ...part }]),
    ],
  };
  for (const request of [...commands, ...questions]) {
    const own = { ...invalid, ...(typeof request.after === "number" && { after: numbers }) };
    const small = request.live ? { ...request, live: [] } : request;
    for (const name of Object.keys(request))
      for (const value of own[name] ?? [])
        await t.throwsAsync(
          passed({ ...small, [name]: value }),
          { name: "OptionError" },
          `${request.type} ${name}`,
        );
  }
  for (const type of ["tick", "constructor"]) await t.throwsAsync(passed({ type }), { name: "OptionError" });
});

test("a poll ends at once for a change, a refusal or a lost history, and otherwise continues from its answer", (t) => {
  const [watch, news] = [
    { type: "changes", after: 5 },
    { type: "news", after: 5 },
  ];
  for (const [query, answer, next] of [
    [watch, { changes: [], upTo: 8, forgotten: 5 }, 8],
    [watch, { changes: [], upTo: 8, forgotten: 6 }],
    [watch, { changes: [{}], upTo: 8, forgotten: 0 }],
    [watch, { refused: "denied" }],
    [news, { isNews: false, revision: 8 }, 8],
    [news, { isNews: true, revision: 8 }],
    [news, null, 5],
    [{ type: "settled", after: 5 }, false, 5],
    [{ type: "settled" }, true],
    [{ type: "read" }, null],
    [{ type: "revision" }, 0],
    [{ type: "list" }, { names: [] }],
  ])
    t.is(
      isUnchanged(query, answer) ? continueAfter(query, answer).after : undefined,
      next,
      JSON.stringify(answer),
    );
});
