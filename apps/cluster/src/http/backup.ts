import { Readable } from "node:stream";
import { Problem, timeoutMsOf } from "@coterie/service-kit/internal/http-api";
import type { FastifyInstance } from "fastify";
import { type Entry, Fill } from "../gen/store.ts";
import type { ReplicatedStore } from "../node/replicated-store.ts";
import { keyBytesMax, valueBytesMax } from "../store/limits.ts";

interface BackupRoute {
  Querystring: { timeoutMs?: string };
}

function isSound({ key, value, revision }: Entry): boolean {
  const bytes = Buffer.byteLength(key);
  return bytes > 0 && bytes <= keyBytesMax && value.length <= valueBytesMax && revision > 0;
}

function partOf(body: Uint8Array): Fill {
  try {
    const part = Fill.decode(body);
    if (part.restore !== "" && part.entries.every(isSound)) return part;
  } catch {
    // The error is reported below.
  }
  throw new Problem(
    400,
    "MALFORMED_PART",
    "The body is not a part of a backup: restore one with coterie restore FILE.",
  );
}

/** Adds `GET /backup` and `PUT /restore`. `coterie restore` sends a backup to `PUT /restore` in parts. */
export function backupRoutes(server: FastifyInstance, store: ReplicatedStore, cluster: string): void {
  server.get<BackupRoute>("/backup", async ({ query }, reply) => {
    const backup = await store.backup({ cluster, takenAt: Date.now() }, { timeoutMs: timeoutMsOf(query) });
    return reply
      .type("application/octet-stream")
      .header("content-disposition", `attachment; filename="${cluster}.backup"`)
      .send(Readable.from(backup, { objectMode: false }));
  });

  const bodyLimit = 2 * valueBytesMax;
  server.put<BackupRoute & { Body: Buffer | undefined }>(
    "/restore",
    { bodyLimit },
    async ({ query, body }) => {
      const fill = partOf(body ?? new Uint8Array(0));
      const { kind } = await store.execute(
        { kind: { $case: "fill", value: fill } },
        { timeoutMs: timeoutMsOf(query) },
      );
      if (kind?.$case === "filled") return { keys: kind.value.entries };
      throw new Problem(
        409,
        "NOT_EMPTY",
        fill.part === 0
          ? `This cluster has ${store.size()} keys, and a backup can only be restored into an empty one: start a new one for it.`
          : "Another backup is being restored here.",
      );
    },
  );
}
