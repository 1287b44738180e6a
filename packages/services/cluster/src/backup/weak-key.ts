import { systemClock, withTimeLimit } from "@coterie/node-kit";
import { plainValue, unquote, warnOfSetting } from "@coterie/options";
import { whyGuessable } from "@coterie/transport";
import { ClusterOptionError } from "../errors.ts";
import { Archive, type ArchiveSettings } from "./format/archive.ts";
import { keyLengthMin } from "./settings.ts";

const answerMs = 5_000;

function weaknessOf(key: string): string | undefined {
  const reason = whyGuessable(key);
  if (reason !== undefined) return `${reason}, so others could guess it`;
  if (key.includes("\0") || plainValue(key) !== unquote(key) || unquote(key).length < keyLengthMin)
    return "has a comment, padding or zero bytes, so the variable cannot hold it";
  return undefined;
}

/**
 * Throws `ClusterOptionError` if a weak key would begin a backup. One that exists needs its key, however weak that is, so the node
 * then only warns. If the bucket does not tell, only a first start is refused.
 */
export async function checkKey(settings: ArchiveSettings, isFirstStart: boolean): Promise<void> {
  const weakness = weaknessOf(settings.key);
  if (weakness === undefined) return;
  const [text, clock] = [`backup.key (COTERIE_BACKUP_KEY) ${weakness}.`, systemClock()];
  const key = 'a key from "openssl rand -hex 32"';
  const isNew = await withTimeLimit(clock, answerMs, (signal) =>
    new Archive(settings, clock, signal).isEmpty(),
  ).catch(() => isFirstStart);
  if (isNew) throw new ClusterOptionError(`${text} A new backup needs ${key}.`);
  warnOfSetting(`${text} A restore needs exactly this text. Begin a backup at a new URL, with ${key}.`);
}
