// The routes below /coterie/v1, in OpenAPI 3.1. The routes take the names and bounds of their parameters from here.

interface Parameter<Schema = object> {
  readonly in: "query" | "header" | "path";
  readonly description: string;
  readonly schema: Schema;
}

type Bounded = Parameter<{
  readonly type: "integer";
  readonly minimum: number;
  readonly maximum: number;
  readonly default: number;
}>;

const dayMs = 86_400_000;
const [text, integer, flag] = [{ type: "string" }, { type: "integer" }, { type: "boolean" }];
const texts = { type: "array", items: text };
const traceId = {
  ...text,
  description: "The id of the OpenTelemetry trace, as from the header traceparent.",
};

const bounded = (minimum: number, maximum: number, usual: number, description: string): Bounded => ({
  in: "query",
  description,
  schema: { type: "integer", minimum, maximum, default: usual },
});
const named = (place: Parameter["in"], description: string, schema: object = text): Parameter => ({
  in: place,
  description,
  schema,
});

export const parameters: Readonly<
  Record<"timeoutMs" | "waitMs" | "delayMs" | "delayMsMax" | "keepMs" | "priority" | "limit", Bounded>
> = {
  timeoutMs: bounded(1, 60_000, 5_000, "How long each step may wait for the cluster."),
  waitMs: bounded(
    0,
    60_000,
    0,
    "How long to wait for the end. After that, or after 54 seconds, the answer has the current status.",
  ),
  delayMs: bounded(
    Number.MIN_SAFE_INTEGER,
    3_650 * dayMs,
    0,
    "How long the job waits before it may start. A negative delay means now.",
  ),
  delayMsMax: bounded(
    0,
    3_650 * dayMs,
    3_650 * dayMs,
    "With replace: the longest delay, counted from the first request.",
  ),
  keepMs: bounded(1_000, 30 * dayMs, dayMs, "How long the job is kept after its end."),
  priority: bounded(-(2 ** 31), 2 ** 31 - 1, 0, "Jobs with a higher priority start first."),
  limit: bounded(1, 1_000, 100, "The maximum number of jobs, runs or queues in the answer."),
};

export const jobStatuses = ["waiting", "delayed", "running", "completed", "failed", "cancelled"] as const;

export const runStatuses = ["running", "blocked", "completed", "failed", "cancelled"] as const;

const all = {
  ...parameters,
  status: named("query", "Lists only the jobs or runs with this status.", {
    enum: [...new Set([...jobStatuses, ...runStatuses])],
  }),
  prefix: named("query", "The beginning of the keys."),
  holding: named("query", "From the answer that has granted the lock."),
  allVoters: named("query", "Also waits until the other voters are up.", flag),
  replaces: named("query", "The node to remove."),
  group: named("query", "One replicated group. Default: all."),
  to: named("query", "The voter that should lead, or the queue that gets the jobs."),
  bytes: named("query", "The limit. Without it, the cluster manages the limit.", integer),
  number: named("query", "One job. Default: all failed jobs.", integer),
  only: named("query", "The jobs to delete. It must be given.", { enum: ["waiting", "failed"] }),
  id: named("query", "An idempotency key: a repeated request with the same id has no further effect."),
  key: named(
    "query",
    "Jobs with the same key run one at a time, in order. Runs with the same key share its limits.",
  ),
  keyOrder: named("query", "With priority, the job's priority also counts within its key.", {
    enum: ["put", "due", "priority"],
  }),
  replace: named("query", "Replaces the job with the same id.", { ...flag, default: false }),
  tags: named("query", "Tags of up to 100 characters, separated by commas: nine for a job, ten for a run."),
  since: named(
    "query",
    "Lists only jobs that were added at this time or later, in milliseconds since 1970.",
    integer,
  ),
  until: named(
    "query",
    "Lists only jobs that were added before this time, in milliseconds since 1970.",
    integer,
  ),
  after: named("query", "Continues behind this cursor: the next of a page, or the cursor of an event."),
  details: named("query", "Adds each job's input, times and attempts.", { ...flag, default: false }),
  "Last-Event-ID": named(
    "header",
    "Replaces the parameter after. An EventSource sends it when it reconnects.",
  ),
  consistency: named("query", "A stale read may lack the latest writes.", {
    enum: ["linearizable", "stale"],
    default: "linearizable",
  }),
  "Idempotency-Key": named("header", "The same as the parameter id."),
  "If-Match": named("header", "The ETag that the key must have, or * if it must exist."),
  "If-None-Match": named("header", "An ETag that the key must not have, or * if it must not exist."),
};

const object = (required: readonly string[], properties: object): object => ({
  type: "object",
  required,
  properties,
});
const time = { type: ["integer", "null"], description: "Milliseconds since 1970." };
const tokenFields = { name: text, scopes: texts, createdAt: time, expiresAt: time };

const schemas = {
  Error: object(["error"], {
    error: object(["code", "message"], { code: text, message: text, mayHaveHappened: flag }),
  }),
  Job: object(["name", "id", "status"], {
    name: text,
    id: { ...integer, description: "The job's number." },
    customId: { ...text, description: "The option id of tasks.add." },
    status: { enum: jobStatuses },
    attempts: integer,
    output: { description: "What the handler has returned." },
    error: { ...text, description: "Why the latest attempt has failed, or why the output was not kept." },
    tags: texts,
    progress: { description: "What the handler has reported last." },
    traceId,
    details: object(["addedAt", "endedAt", "attempts"], {
      input: {},
      addedAt: time,
      endedAt: time,
      attempts: {
        type: "array",
        description: "The latest 20 attempts, oldest first.",
        items: object(["attempt", "worker", "outcome", "startedAt", "endedAt"], {
          attempt: integer,
          worker: text,
          outcome: { enum: ["running", "done", "failed", "lost", "requeued", "cancelled"] },
          startedAt: time,
          endedAt: time,
          error: text,
          stack: text,
        }),
      },
    }),
  }),
  Run: object(["id", "status"], {
    id: text,
    status: text,
    output: {},
    error: {},
    steps: {},
    waitingFor: {},
    events: {},
    traceId,
  }),
  Token: object(Object.keys(tokenFields), tokenFields),
  CreatedToken: object([...Object.keys(tokenFields), "token"], { ...tokenFields, token: text }),
  NewToken: {
    ...object(["scopes"], {
      name: text,
      scopes: { ...texts, examples: [["jobs:write:mail"]] },
      ttlMs: integer,
    }),
    additionalProperties: false,
  },
};

const schema = (name: keyof typeof schemas): object => ({ $ref: `#/components/schemas/${name}` });
const json = (description: string, of: object = {}): object => ({
  description,
  content: { "application/json": { schema: of } },
});
const bytes = (description: string): object => ({ description, content: { "application/octet-stream": {} } });
const withTag = (response: object): object => ({
  ...response,
  headers: { ETag: { description: "The key's revision.", schema: text } },
});

interface Operation {
  readonly operationId: string;
  readonly summary: string;
  readonly parameters: readonly (Parameter & { readonly name: string })[];
  readonly requestBody?: object;
  readonly responses: object;
}

function operation(
  operationId: string,
  summary: string,
  takes: readonly (keyof typeof all)[],
  responses: object,
  requestBody?: object,
): Operation {
  const failure = json(
    "401: no valid token. 403: the token lacks a scope. 429: too many requests. 503: the cluster is unavailable; see mayHaveHappened.",
    schema("Error"),
  );
  return {
    operationId,
    summary,
    parameters: [...takes, "timeoutMs" as const].map((name) => ({ name, ...all[name] })),
    ...(requestBody && { requestBody }),
    responses: { ...responses, "4XX": failure, "5XX": failure },
  };
}

const once = ["id", "Idempotency-Key"] as const;
const conditions = ["If-Match", "If-None-Match"] as const;

const streaming = (operationId: string, summary: string): Operation =>
  operation(operationId, summary, ["after", "Last-Event-ID"], {
    200: {
      description:
        "Server-sent events. The data of each is JSON with the type chunk, restart, gap or end. The status of end is completed, failed, cancelled, expired, superseded or unknown. If the answer closes before end, ask again with the last id.",
      content: { "text/event-stream": {} },
    },
  });

const answer = (fields: object): object => ({ 200: json("The result.", object([], fields)) });
const list = { type: "array", items: { type: "object" } };
const done = { 204: { description: "Done." } };
const [count, members] = [answer({ count: integer }), answer({ members: list })];
const outcome = answer({ isDone: flag, hasWorker: flag });

const operations: Readonly<Record<string, Readonly<Record<string, Operation>>>> = {
  "/jobs/{name}": {
    post: operation(
      "addJob",
      "Adds a job.",
      [
        ...once,
        "waitMs",
        "delayMs",
        "keepMs",
        "priority",
        "key",
        "keyOrder",
        "tags",
        "replace",
        "delayMsMax",
      ],
      { 201: json("The job, or the earlier job with this idempotency key.", schema("Job")) },
      json("The job's input."),
    ),
    get: operation(
      "searchJobs",
      "Lists the jobs that have all given tags, newest first.",
      ["status", "tags", "since", "until", "after", "limit", "details"],
      {
        200: json(
          "A page. The last page has no next.",
          object(["jobs"], { jobs: { type: "array", items: schema("Job") }, next: text }),
        ),
      },
    ),
  },
  "/jobs/{name}/{number}": {
    get: operation("getJob", "Reads a job's status and output.", ["waitMs", "details"], {
      200: json("The job.", schema("Job")),
    }),
    delete: operation("cancelJob", "Cancels a job, unless it has ended.", ["waitMs"], {
      200: json("The job. A running job ends as cancelled once its handler has ended.", schema("Job")),
    }),
  },
  "/jobs/{name}/{number}/stream": { get: streaming("streamJob", "Follows what a job writes.") },
  "/jobs/{name}/ids/{id}": {
    get: operation("getJobById", "Reads a job by the id with which it was added.", ["waitMs", "details"], {
      200: json("The unfinished job with this id, or else the latest one.", schema("Job")),
    }),
    delete: operation("cancelJobById", "Cancels the unfinished job with this id.", ["waitMs"], {
      200: json("The job.", schema("Job")),
    }),
  },
  "/kv/{key}": {
    get: operation("getKey", "Reads a key.", ["consistency", ...conditions], {
      200: withTag(bytes("The value.")),
      304: { description: "If-None-Match has the key's ETag." },
    }),
    put: operation(
      "putKey",
      "Writes a key.",
      conditions,
      { 200: withTag(json("The key was written.", object(["revision"], { revision: integer }))) },
      bytes("The value."),
    ),
    delete: operation("deleteKey", "Deletes a key.", conditions, {
      204: { description: "The key was deleted." },
    }),
  },
  "/workflows/{type}/{run}": {
    post: operation(
      "startWorkflow",
      "Starts a run with this id, unless it exists.",
      ["key", "tags"],
      {
        200: json("The run exists already.", object(["id", "isNew"], { id: text, isNew: flag })),
        201: json("The run was started.", object(["id", "isNew"], { id: text, isNew: flag })),
      },
      json("The run's input."),
    ),
    get: operation("getWorkflow", "Reads a run's status and output.", ["waitMs"], {
      200: json("The run.", schema("Run")),
    }),
  },
  "/workflows/{type}/{run}/events/{event}": {
    post: operation(
      "sendEvent",
      "Sends an event to a run.",
      once,
      {
        200: json("isAccepted is false if the run has ended.", object(["isAccepted"], { isAccepted: flag })),
      },
      json("The event's value."),
    ),
  },
  "/workflows/{type}/{run}/retry": {
    post: operation(
      "retryWorkflow",
      "Continues a failed or blocked run. A worker must be up.",
      once,
      { 200: json("isRetried is false for any other run.", object(["isRetried"], { isRetried: flag })) },
      json("The step and the version to continue with.", object([], { from: text, version: integer })),
    ),
  },
  "/workflows/{type}/{run}/stream": { get: streaming("streamWorkflow", "Follows what a run's steps write.") },
  "/tokens": {
    get: operation("listTokens", "Lists the valid tokens.", [], {
      200: json("The tokens.", object(["tokens"], { tokens: { type: "array", items: schema("Token") } })),
    }),
    post: operation(
      "createToken",
      "Creates a token.",
      [],
      { 201: json("The token, with its text, which cannot be read again.", schema("CreatedToken")) },
      { ...json("The token's name, scopes and lifetime.", schema("NewToken")), required: true },
    ),
  },
  "/tokens/{name}": {
    delete: operation("revokeToken", "Revokes a token.", [], {
      204: { description: "The token was revoked." },
    }),
  },
  "/keys": {
    get: operation("listKeys", "Lists keys in order.", ["prefix"], answer({ keys: list })),
    delete: operation("deleteKeys", "Deletes the keys with a prefix.", ["prefix"], count),
  },
  "/txn": {
    post: operation(
      "transact",
      "Changes several keys atomically.",
      [],
      answer({ revisions: {} }),
      json("The changes.", object([], { if: {}, put: {}, delete: texts })),
    ),
  },
  "/locks/{key}": {
    put: operation(
      "lock",
      "Acquires a lock, or renews it on the same node.",
      ["holding"],
      answer({ holding: text, token: integer, silenceMs: integer }),
    ),
    delete: operation("unlock", "Releases a lock.", ["holding"], done),
  },
  "/status": {
    get: operation("getStatus", "Shows the node's groups.", [], answer({ id: text, groups: {} })),
  },
  "/health": {
    get: operation(
      "getHealth",
      "Shows cluster.status().",
      [],
      answer({ members: list, quotas: list, problems: list }),
    ),
  },
  "/problems": {
    get: operation("getProblems", "Like /health, with all problems.", [], answer({ attention: list })),
  },
  "/ready": {
    get: operation("awaitReady", "Waits until the node is ready.", ["allVoters"], answer({ id: text })),
  },
  "/members": { get: operation("listMembers", "Lists the members.", [], members) },
  "/members/{node}": {
    put: operation("replaceMember", "Removes another node, if this one is running.", ["replaces"], members),
    delete: operation("removeMember", "Removes a node for good.", [], members),
  },
  "/leaders": { post: operation("transferLeaders", "Moves the leaders.", ["group", "to"], done) },
  "/cluster-version": {
    post: operation(
      "raiseVersion",
      "Raises the cluster version. This cannot be undone.",
      [],
      answer({ text }),
    ),
  },
  "/verification": {
    post: operation("verifyData", "Checks the node's files.", [], answer({ id: text, findings: texts })),
  },
  "/quota/{service}": { put: operation("setQuota", "Sets the limit of store or queues.", ["bytes"], done) },
  "/backup": { get: operation("takeBackup", "Takes a backup.", [], { 200: bytes("The backup.") }) },
  "/queues": {
    get: operation(
      "listQueues",
      "Lists the queues. An internal queue appears only while its messages are held up, and has a purpose.",
      ["after", "limit"],
      answer({ queues: list, next: text }),
    ),
  },
  "/queues/{name}/options": {
    get: operation(
      "getQueueOptions",
      "Returns the options in force, and what has set them.",
      [],
      answer({ options: { type: "object" }, origins: { type: "object" } }),
    ),
    post: operation(
      "configureQueue",
      "Sets options.",
      [],
      done,
      json('Numbers by name; null for no limit; "default" ends an override.'),
    ),
  },
  "/queues/{name}/pause": { post: operation("pauseQueue", "Starts no more jobs.", [], done) },
  "/queues/{name}/resume": { post: operation("resumeQueue", "Starts jobs again.", [], done) },
  "/queues/{name}/retry": { post: operation("retryJobs", "Retries failed jobs.", ["number"], count) },
  "/queues/{name}/purge": { post: operation("purgeJobs", "Deletes jobs.", ["only"], count) },
  "/queues/{name}/move": { post: operation("moveJobs", "Moves the waiting jobs.", ["to"], count) },
  "/schedules": {
    get: operation("listSchedules", "Lists the schedules.", [], answer({ schedules: list })),
  },
  "/schedules/{name}/{schedule}": { delete: operation("removeSchedule", "Removes a schedule.", [], done) },
  "/workflows/{type}": {
    get: operation(
      "listWorkflows",
      "Lists runs, newest first.",
      ["status", "after", "limit"],
      answer({ runs: list, next: text }),
    ),
  },
  "/workflows/{type}/{run}/cancel": { post: operation("cancelWorkflow", "Cancels a run.", once, outcome) },
  "/workflows/{type}/{run}/end": { post: operation("endWorkflow", "Ends a run at once.", once, outcome) },
  "/workflows/{type}/{run}/resume": {
    post: operation("resumeWorkflow", "Continues a parked run.", once, outcome),
  },
};

/** The names in the query of a route. */
export function parametersOf(route: string, method: string): readonly string[] {
  const { parameters } = operations[route.endsWith("/") ? `${route}{key}` : route]![method.toLowerCase()]!;
  return parameters.filter((one) => one.in === "query").map(({ name }) => name);
}

const namesIn = (path: string): object[] =>
  [...path.matchAll(/\{(\w+)\}/g)].map(([, name]) => ({
    name,
    in: "path",
    required: true,
    schema: name === "number" ? integer : text,
  }));

export const description: object = {
  openapi: "3.1.0",
  info: { title: "Coterie", version: "1", license: { name: "MIT", identifier: "MIT" } },
  servers: [{ url: "/coterie/v1" }],
  security: [{ token: [] }, {}],
  paths: Object.fromEntries(
    Object.entries(operations).map(([path, methods]) => [path, { parameters: namesIn(path), ...methods }]),
  ),
  components: { schemas, securitySchemes: { token: { type: "http", scheme: "bearer" } } },
};
