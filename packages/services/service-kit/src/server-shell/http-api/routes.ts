import { Deadline } from "@coterie/node-kit";
import type { ApiBackend, ApiEntry, ApiKeys, ApiMembers, Write, WriteResult } from "./backend.ts";
import { parseChanges, unmetCondition } from "./changes.ts";
import { type ConditionHeaders, entityTag, Preconditions } from "./conditions.ts";
import { consistencyOf, keyNotFound, unavailable } from "./problem.ts";
import { type ApiAnswer, type ApiRequest, json, noContent, type Routes, stream } from "./request.ts";

const chunkLength = 64 * 1024;

const conditionsOf = ({ header }: ApiRequest): ConditionHeaders => ({
  "if-match": header("if-match"),
  "if-none-match": header("if-none-match"),
});

/**
 * Changes a key under the request's conditions. If the store cannot check the conditions, checks them here, and writes only if
 * the key's revision is still the same. If the revision has changed, checks them again.
 */
async function writeKey(
  { keys, clock }: ApiBackend,
  request: ApiRequest,
  change: Omit<Write, "conditions">,
): Promise<Extract<WriteResult, { readonly hasRemoved: boolean }>> {
  const { name: key, wait } = request;
  const preconditions = new Preconditions(conditionsOf(request));
  const { condition } = preconditions;
  // `If-Match: "0"` never holds, but for the store it would mean that the key is missing.
  if (condition !== "several" && !(typeof condition === "number" && condition <= 0)) {
    const conditions = condition === "none" ? [] : [[key, condition === "absent" ? 0 : condition] as const];
    const result = await keys.write({ ...change, conditions }, wait);
    if (result.unmet) throw preconditions.refusal(result.unmet.revision);
    return result;
  }
  const deadline = new Deadline(clock, wait);
  let revision = (await keys.get(key, "linearizable", wait))?.revision ?? 0;
  while (!preconditions.failing(revision)) {
    if (clock.now() >= deadline.at)
      throw unavailable("The key changes too often, or the cluster is slow: try again.");
    const result = await keys.write({ ...change, conditions: [[key, revision]] }, deadline.rest());
    if (!result.unmet) return result;
    revision = result.unmet.revision;
  }
  throw preconditions.refusal(revision);
}

async function read(keys: ApiKeys, request: ApiRequest): Promise<ApiAnswer> {
  const entry = await keys.get(request.name, consistencyOf(request.query), request.wait);
  if (entry === null) throw keyNotFound();
  const preconditions = Preconditions.ofRead(conditionsOf(request));
  const failing = preconditions.failing(entry.revision);
  if (failing === "if-match") throw preconditions.refusal(entry.revision);
  const headers = {
    "content-type": "application/octet-stream",
    etag: entityTag(entry.revision),
    ...entry.headers,
  };
  return failing ? { status: 304, headers, body: null } : { status: 200, headers, body: entry.valueBytes };
}

async function* listed(entries: Iterable<ApiEntry> | AsyncIterable<ApiEntry>): AsyncGenerator<Uint8Array> {
  let [text, comma] = ['{"keys":[', ""];
  for await (const { key, revision, valueBytes } of entries) {
    text += `${comma}\n${JSON.stringify({ key, revision, bytes: valueBytes.length })}`;
    comma = ",";
    if (text.length < chunkLength) continue;
    yield Buffer.from(text);
    text = "";
  }
  yield Buffer.from(`${text}\n]}\n`);
}

async function transact(keys: ApiKeys, { body, header, wait }: ApiRequest): Promise<ApiAnswer> {
  const changes = parseChanges(await body(), header("content-type"));
  const result = await keys.write(changes, wait);
  if (result.unmet) throw unmetCondition(result.unmet.key, result.unmet.revision);
  const written = changes.puts.map(([key], i) => [key, result.revisions[i]]);
  return json({ revisions: Object.fromEntries([...written, ...changes.removals.map((key) => [key, 0])]) });
}

export function keyRoutes(backend: ApiBackend): Routes {
  const { keys } = backend;
  return {
    "/kv/": {
      async PUT(request) {
        const { name, body, header } = request;
        const { revisions } = await writeKey(backend, request, {
          puts: [[name, await body()]],
          removals: [],
          header,
        });
        return json({ revision: revisions[0] }, { etag: entityTag(revisions[0]!) });
      },
      async DELETE(request) {
        const { hasRemoved } = await writeKey(backend, request, { puts: [], removals: [request.name] });
        if (!hasRemoved) throw keyNotFound();
        return noContent;
      },
      GET: (request) => read(keys, request),
    },
    "/keys": {
      GET: async ({ query, wait }) =>
        stream("application/json", listed(await keys.list(query.prefix ?? "", wait))),
    },
    "/txn": { POST: (request) => transact(keys, request) },
  };
}

function lockRoutes(locks: NonNullable<ApiBackend["locks"]>): Routes {
  return {
    "/locks/": {
      async PUT(request) {
        const { name, query } = request;
        if (query.holding !== undefined) return json(locks.held.renew(name, query.holding));
        // A client that has disconnected cannot use the lock.
        const { wait, disconnected, waitEnded = disconnected } = request;
        return json(await locks.held.acquire(await locks.open(wait), name, wait.timeoutMs, waitEnded));
      },
      async DELETE({ name, query }) {
        await locks.held.release(name, query.holding);
        return noContent;
      },
    },
  };
}

function memberRoutes(members: ApiMembers): Routes {
  const answer = (method: keyof ApiMembers) => async (request: ApiRequest) =>
    json({ members: await members[method](request) });
  return {
    "/members": { GET: answer("list") },
    "/members/": { PUT: answer("add"), DELETE: answer("remove") },
  };
}

/** The routes for keys, locks and members. The handlers throw `Problem`, and pass on the backend's errors. */
export function apiRoutes(backend: ApiBackend): Routes {
  const { locks, members } = backend;
  return { ...keyRoutes(backend), ...(locks && lockRoutes(locks)), ...(members && memberRoutes(members)) };
}
