import { TimeoutError } from "@coterie/node-kit";
import { importDefinitions } from "../management/definitions/import.ts";
import type { Server } from "../node/server.ts";
import { readText } from "./text-file.ts";

export async function readDefinitions(file: string): Promise<unknown> {
  const text = await readText("--definitions", file);
  try {
    return JSON.parse(text);
  } catch (error) {
    // The parser's message quotes the text, which may hold passwords.
    const place = / \(line \d+ column \d+\)$/.exec((error as Error).message)?.[0] ?? "";
    throw new Error(
      `--definitions ${file} is not JSON${place}. JSON allows no comments and no trailing commas.`,
    );
  }
}

/** Waits for the other nodes for as long as it takes, because they may start much later. Returns the warnings. */
export async function loadDefinitions(server: Server, definitions: unknown): Promise<readonly string[]> {
  for (;;) {
    try {
      await server.admin.catchUp();
      await server.started();
      return await importDefinitions({ server, wait: {} }, definitions);
    } catch (error) {
      if (!(error instanceof TimeoutError)) throw error;
      console.error("coterie-broker: the import of --definitions is waiting for the other nodes.");
    }
  }
}
