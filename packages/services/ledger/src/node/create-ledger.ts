import { existsSync, fsync } from "node:fs";
import { open, readFile, rename } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { type Closable, checkNode, closable, systemClock } from "@coterie/node-kit";
import { chooseOptions } from "@coterie/options";
import { fileDisk, lockFolder } from "@coterie/storage";
import { createKey } from "../core/signatures/keys.ts";
import { LedgerDamagedError, LedgerOptionError } from "../errors.ts";
import { type LedgerOptions, ledgerTable } from "../options.ts";
import type { Ledger } from "./ledger.ts";
import { openLedger } from "./open-ledger.ts";
import { publicFolder } from "./public-files.ts";
import { readLogKeys } from "./signatures/log-keys.ts";

/** Size of a journal segment. Opening a ledger reads at most a few segments. */
const segmentBytes = 2 ** 23;

/**
 * Opens the ledger in a folder, or creates one there. Only one process at a time can open a folder. Rejects with
 * `LedgerOptionError`, `LedgerDamagedError` if the folder does not match what was signed, `FolderInUseError`, and disk errors.
 */
export async function createLedger(folder: string, options: LedgerOptions): Promise<Ledger & Closable> {
  checkNode();
  if (typeof folder !== "string" || folder === "")
    throw new LedgerOptionError(`The first argument must be a folder, not ${JSON.stringify(folder)}.`);
  const { key, previousKeys, ...chosen } = chooseOptions(
    "createLedger",
    options,
    ledgerTable,
    LedgerOptionError,
  );
  const settings = { ...chosen, segmentBytes };
  const disk = fileDisk(folder);
  await disk.createFolder("");
  const lock = await lockFolder(folder);
  try {
    const keys = readLogKeys(key ?? (await keyIn(folder, settings.name)), previousKeys, settings.name);
    // A power failure must not leave the public folder without the key.
    await disk.syncFolder("");
    return closable(await openLedger({ disk, clock: systemClock(), ...keys, settings, lock }));
  } catch (error) {
    await lock[Symbol.asyncDispose]();
    throw error;
  }
}

/** Returns the key in the folder, or creates it on the first start. Only the file's owner can read the key. */
async function keyIn(folder: string, name: string): Promise<string> {
  const path = join(folder, "key");
  try {
    return (await readFile(path, "utf8")).trim();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
  }
  if (existsSync(join(folder, publicFolder)))
    throw new LedgerDamagedError(
      `${path} is missing. Restore it, or pass the key or a new one in the option key.`,
    );
  const key = createKey(name);
  const file = await open(`${path}.draft`, "w", 0o600);
  try {
    await file.writeFile(`${key}\n`);
    // Under Yarn's Plug'n'Play, file handles have no working `sync`.
    await promisify(fsync)(file.fd);
  } finally {
    await file.close();
  }
  await rename(`${path}.draft`, path);
  return key;
}
