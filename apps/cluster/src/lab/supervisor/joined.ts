import { readdir, readFile, rename, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { SettingsError } from "@coterie/server/internal";
import { host, type LabNodeSettings, mixedSockets, seedCount } from "./layout.ts";
import { freePorts } from "./ports.ts";

/** A node that was added to the running cluster: its name and ports. */
interface Joined {
  readonly id: string;
  readonly http: number;
  readonly listen: number;
}

const fileName = "joined.json";

/** The settings of a node that joins the cluster, based on the first node's settings. */
function settingsOf(others: readonly LabNodeSettings[], { id, http, listen }: Joined): LabNodeSettings {
  const [first] = others;
  const address = `tcp://${host}:${listen}`;
  return {
    ...first!,
    id,
    directory: join(dirname(first!.directory), id),
    http: { host, port: http },
    voters: [],
    listen: address,
    peers: new Map([[id, address]]),
    seeds: others.slice(0, seedCount).map((other) => other.listen),
    ...(first!.isMixed && { sockets: mixedSockets(id) }),
  };
}

async function read(directory: string): Promise<readonly Joined[]> {
  const text = await readFile(join(directory, fileName), "utf8").catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT") return "[]";
    throw error;
  });
  return JSON.parse(text) as readonly Joined[];
}

async function write(directory: string, joined: readonly Joined[]): Promise<void> {
  const file = join(directory, fileName);
  await writeFile(`${file}.part`, JSON.stringify(joined));
  await rename(`${file}.part`, file);
}

/** The settings of the nodes that joined in earlier runs of `coterie start`. */
export async function joinedBefore(others: readonly LabNodeSettings[]): Promise<LabNodeSettings[]> {
  const joined = await read(dirname(others[0]!.directory));
  const known = others.map(({ id }) => id);
  return joined.filter(({ id }) => !known.includes(id)).map((one) => settingsOf(others, one));
}

/** The settings of another node, with an unused name and free ports. Throws `SettingsError` when no node can join. */
export async function joinNext(others: readonly LabNodeSettings[]): Promise<LabNodeSettings> {
  const [{ directory: first, keys, seeds }] = others as [LabNodeSettings];
  if (keys !== undefined || seeds.length === 0)
    throw new SettingsError(
      "Nodes can only be added when the others can discover them: start without --secure and without --no-gossip",
    );
  const directory = dirname(first);
  const numbers = (await readdir(directory)).map((name) => Number(/^n(\d+)$/.exec(name)?.[1] ?? 0));
  const [http, listen] = await freePorts(2, host);
  const joined = { id: `n${Math.max(...numbers) + 1}`, http: http!, listen: listen! };
  await write(directory, [...(await read(directory)), joined]);
  return settingsOf(others, joined);
}

/** Removes the stored settings of a joined node, so that later runs do not start the node. */
export async function forgetJoined({ id, directory }: LabNodeSettings): Promise<void> {
  const joined = await read(dirname(directory));
  if (joined.some((one) => one.id === id))
    await write(
      dirname(directory),
      joined.filter((one) => one.id !== id),
    );
}
