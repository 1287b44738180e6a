import {
  type ConditionHeaders,
  consistencyOf,
  entityTag,
  keyNotFound,
  Preconditions,
  Problem,
  timeoutMsOf,
} from "@coterie/console/api";
import type { FastifyInstance, FastifyReply } from "fastify";
import type { Command, Condition, Outcome } from "../gen/store.ts";
import type { ReplicatedStore } from "../node/replicated-store.ts";
import { keyBytesMax } from "../store/limits.ts";
import { contentOf, isJson, parseStoredContent, storedContent } from "./content.ts";

interface KeyRoute {
  Params: { "*": string };
  Querystring: { consistency?: string; timeoutMs?: string };
  Headers: ConditionHeaders & { "content-range"?: string };
}

/** A key is the whole path after `/kv/`. In a key, a slash and `%2F` mean the same. */
const path = "/kv/*";

const keyOf = ({ "*": key }: KeyRoute["Params"]): string => checkKey(key);

/** Throws `Problem`. */
export function checkKey(key: string): string {
  const bytes = Buffer.byteLength(key);
  if (bytes === 0) throw new Problem(400, "KEY_EMPTY", "A key has at least one character: /kv/KEY.");
  if (bytes > keyBytesMax)
    throw new Problem(
      414,
      "KEY_TOO_LARGE",
      `The key has ${bytes} bytes; at most ${keyBytesMax} are allowed. Use a shorter key, or a hash of it.`,
    );
  return key;
}

function checkJson(body: Uint8Array): void {
  try {
    JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(body));
  } catch (error) {
    throw new Problem(
      400,
      "MALFORMED_JSON",
      `The body is not valid JSON (${(error as Error).message}). Correct it, or send it with another content type, which allows any bytes.`,
    );
  }
}

/** Rejects partial uploads (RFC 9110 §14.5): a client that resumes an upload would replace the whole value with the rest. */
function checkWhole(headers: KeyRoute["Headers"]): void {
  if (headers["content-range"] === undefined) return;
  throw new Problem(
    400,
    "PARTIAL_VALUE",
    "A PUT replaces the whole value, but Content-Range marks this body as a part. Send the whole value, without Content-Range.",
  );
}

const present = (value: boolean): Condition => ({ kind: { $case: "present", value } });

/** The condition that a key still has this revision. A missing key has the revision 0. */
export function unchangedSince(revision: number): Condition {
  return revision === 0 ? present(false) : { kind: { $case: "revision", value: revision } };
}

function storeCondition(condition: number | "present" | "absent" | "none"): Condition | undefined {
  if (typeof condition === "number") return { kind: { $case: "revision", value: condition } };
  return condition === "none" ? undefined : present(condition === "present");
}

/**
 * Executes a write under the request's conditions. If the store cannot check the conditions, reads the key, checks them here,
 * and writes only if the revision is still the same. If the revision has changed, starts again.
 */
async function execute(
  store: ReplicatedStore,
  key: string,
  preconditions: Preconditions,
  timeoutMs: number,
  command: (condition: Condition | undefined) => Command,
): Promise<Outcome> {
  const { condition } = preconditions;
  if (condition !== "several") return store.execute(command(storeCondition(condition)), { timeoutMs });
  const deadline = performance.now() + timeoutMs;
  const left = (): { readonly timeoutMs: number } => ({
    timeoutMs: Math.max(1, Math.ceil(deadline - performance.now())),
  });
  for (;;) {
    const revision = (await store.read(key, "linearizable", left()))?.revision ?? 0;
    if (preconditions.failing(revision)) throw preconditions.refusal(revision);
    const outcome = await store.execute(command(unchangedSince(revision)), left());
    if (outcome.kind?.$case !== "refused" || performance.now() >= deadline) return outcome;
  }
}

/** The response if the store returns a result that this version does not know. */
export function unknownOutcome(): Problem {
  return new Problem(500, "UNKNOWN_OUTCOME", "The store returned a result that this version does not know.");
}

function answer(reply: FastifyReply, outcome: Outcome, preconditions: Preconditions): FastifyReply {
  switch (outcome.kind?.$case) {
    case "written": {
      const { revision } = outcome.kind.value;
      return reply.header("etag", entityTag(revision)).send({ revision });
    }
    case "removed":
      if (outcome.kind.value.found) return reply.code(204).send();
      throw keyNotFound();
    case "refused":
      throw preconditions.refusal(outcome.kind.value.revision);
    default:
      throw unknownOutcome();
  }
}

/** `PUT`, `GET`, `HEAD` and `DELETE /kv/KEY`. Values are returned byte for byte. */
export function keyRoutes(server: FastifyInstance, store: ReplicatedStore): void {
  server.put<KeyRoute & { Body: Buffer | undefined }>(
    path,
    async ({ params, headers, query, body }, reply) => {
      const key = keyOf(params);
      const preconditions = new Preconditions(headers);
      checkWhole(headers);
      const value = body ?? new Uint8Array(0);
      const content = contentOf(headers);
      if (isJson(content)) checkJson(value);
      const contentType = storedContent(content);
      const outcome = await execute(store, key, preconditions, timeoutMsOf(query), (condition) => ({
        kind: { $case: "put", value: { key, value, contentType, condition } },
      }));
      return answer(reply, outcome, preconditions);
    },
  );

  server.delete<KeyRoute>(path, async ({ params, headers, query }, reply) => {
    const key = keyOf(params);
    const preconditions = new Preconditions(headers);
    const outcome = await execute(store, key, preconditions, timeoutMsOf(query), (condition) => ({
      kind: { $case: "remove", value: { key, condition } },
    }));
    return answer(reply, outcome, preconditions);
  });

  server.get<KeyRoute>(path, async ({ params, headers, query }, reply) => {
    const key = keyOf(params);
    const preconditions = Preconditions.ofRead(headers);
    const entry = await store.read(key, consistencyOf(query), { timeoutMs: timeoutMsOf(query) });
    if (!entry) throw keyNotFound();
    const { revision, value, contentType } = entry;
    const failing = preconditions.failing(revision);
    if (failing === "if-match") throw preconditions.refusal(revision);
    // A cache may store the value, but must revalidate it before each use.
    reply.header("etag", entityTag(revision)).header("cache-control", "no-cache");
    if (failing === "if-none-match") return reply.code(304).send();
    const { type, encoding } = parseStoredContent(contentType);
    if (encoding !== undefined) reply.header("content-encoding", encoding);
    return (
      reply
        .type(type)
        .header("x-content-type-options", "nosniff")
        // Scripts in a stored page or picture must not run with the rights of this server's origin.
        .header("content-security-policy", "default-src 'none'; style-src 'unsafe-inline'; sandbox")
        .send(Buffer.from(value.buffer, value.byteOffset, value.byteLength))
    );
  });
}
