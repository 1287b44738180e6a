import { note, type StoreClient, say, table } from "@coterie/server/internal";
import { linesOf, openText, type TextFile, type TextFileOptions } from "../client/lines.ts";
import { forEachConcurrently } from "../client/pool.ts";
import { progress } from "./output.ts";

export interface LoadOptions extends TextFileOptions {
  readonly concurrency: number;
  readonly json?: boolean;
}

/** Warns if another file with the same name was loaded before. The new file's lines will replace its lines. */
async function noteReplaced(client: StoreClient, file: TextFile): Promise<void> {
  for await (const { key, value } of linesOf(file)) {
    const found = await client.get(key);
    if (found && Buffer.compare(found.value, value) !== 0)
      note(
        `${key} exists with another value: keys with this name are overwritten. Use --name to keep both files`,
      );
    return;
  }
}

/** Writes every line of a file under `NAME:NUMBER`, and prints the throughput. */
export async function load(client: StoreClient, path: string, options: LoadOptions): Promise<void> {
  const { concurrency, json } = options;
  const file = await openText(path, options);
  const { lines, name, foreignLine } = file;
  if (foreignLine !== undefined)
    note(
      `line ${foreignLine} of ${path} is not UTF-8, so its bytes are loaded unchanged. To convert the file, give its --encoding, for instance windows-1252`,
    );
  await noteReplaced(client, file);
  const began = performance.now();
  let acknowledged = 0;
  {
    using bar = progress("loading", lines);
    await forEachConcurrently(linesOf(file), concurrency, async (line) => {
      await client.put(line.key, line.value);
      bar.set(++acknowledged);
    });
  }
  const seconds = (performance.now() - began) / 1000;
  if (json) return say(JSON.stringify({ name, acknowledged, seconds: Number(seconds.toFixed(3)) }));
  const row = [acknowledged, seconds.toFixed(2), Math.round(acknowledged / seconds)];
  say(table(["acknowledged", "seconds", "writes/s"], [row]));
  if (lines > 0) say(`line N has the key ${name}:N, for instance: coterie get ${quoted(`${name}:${lines}`)}`);
}

/** Quotes a word for a shell, if necessary. */
function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
