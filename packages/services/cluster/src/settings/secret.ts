import { addressesOfSeed } from "@coterie/gossip";
import { unquote, warnOfSetting } from "@coterie/options";
import { fileDisk } from "@coterie/storage";
import { createZmqTransport, keysFromSecret, whyGuessable } from "@coterie/transport";
import { refuseGuessable } from "@coterie/transport/internal";
import { ClusterOptionError } from "../errors.ts";

const setting = "The secret (COTERIE_SECRET)";
const previousSetting = "The previous secret (COTERIE_PREVIOUS_SECRET)";
/** An empty file. It exists if the node last used its secret without the white space and quotes. */
const marker = "secret-is-trimmed";
const answerMs = 2_000;
const askedMax = 32;

interface GivenSecrets {
  readonly secret: string | undefined;
  readonly previousSecret: string | undefined;
}

/** Applies the transport's rule before the folder is touched, and names the settings. Throws `ClusterOptionError`. */
export function refuseGuessableSecret(given: GivenSecrets & { readonly listen: string }): void {
  for (const [name, secret] of [
    [setting, given.secret],
    [previousSetting, given.previousSecret],
  ] as const)
    if (typeof secret === "string")
      refuseGuessable(name, whyGuessable(secret), given.listen, ClusterOptionError);
}

/** Returns undefined for an empty text. Throws `ClusterOptionError`. */
export function checkPreviousSecret(
  previous: string | undefined,
  secret: string | undefined,
): string | undefined {
  if (previous === undefined || previous === "") return undefined;
  if (typeof previous !== "string" || previous.length < 16)
    throw new ClusterOptionError(
      `${previousSetting} must be the cluster's old secret, which has at least 16 characters.`,
    );
  if (!secret)
    throw new ClusterOptionError(`${previousSetting} is set, but no new one. Also set COTERIE_SECRET.`);
  return previous;
}

/** All secrets with which the node connects. During a rotation, other nodes may use each with or without its quotes. */
export function secretsOf(
  chosen: string | undefined,
  { secret, previousSecret }: GivenSecrets,
): readonly string[] {
  if (!chosen) return [];
  if (previousSecret === undefined) return [chosen];
  const trimmed = unquote(previousSecret);
  return [...new Set([chosen, trimmed.length < 16 ? previousSecret : trimmed, previousSecret, secret!])];
}

interface SecretParts extends GivenSecrets {
  readonly seeds: readonly string[];
  /** Undefined for a node without a disk. */
  readonly directory: string | undefined;
  readonly isFirstStart: boolean;
  readonly signal: AbortSignal | undefined;
}

interface ChosenSecret {
  readonly secret: string | undefined;
  /** Notes the choice in the folder, for the next start. The caller must hold a folder that has data. */
  readonly store: () => Promise<void>;
}

/**
 * Decides whether the white space and quotes around a secret are part of it. In a new cluster they are not. A cluster whose
 * folders lack the marker uses them, and its new nodes must then do the same. So the node uses the
 * form that its seeds accept. If no seed answers, it uses the form of its last start. A rotation always ends without them.
 */
export async function chooseSecret(parts: SecretParts): Promise<ChosenSecret> {
  const { secret, directory, isFirstStart } = parts;
  const trimmed = typeof secret === "string" ? unquote(secret) : "";
  if (secret === undefined || trimmed === secret || trimmed.length < 16) return { secret, async store() {} };
  const disk = directory === undefined ? undefined : fileDisk(directory);
  const wasTrimmed = isFirstStart || (await disk?.list("host"))?.includes(marker);
  const [usual, other] = wasTrimmed ? [trimmed, secret] : [secret, trimmed];
  const ofCluster = async (): Promise<string> =>
    !(await isAccepted(usual, parts)) && (await isAccepted(other, parts)) ? other : usual;
  const chosen = parts.previousSecret === undefined ? await ofCluster() : trimmed;
  const store = async (): Promise<void> => {
    if (disk === undefined) return;
    await disk.createFolder("host");
    if (chosen === secret) await disk.remove(`host/${marker}`);
    else await (await disk.open(`host/${marker}`, { create: true }))[Symbol.asyncDispose]();
    await disk.syncFolder("host");
  };
  warnOfSetting(
    chosen === trimmed
      ? `${setting} has white space or quotes around it, which this node ignores.`
      : `${setting} has white space or quotes around it, and this cluster uses them as part of the secret. To remove them, rotate the secret.`,
  );
  return { secret: chosen, store };
}

/** Whether a node at one of the seeds completes a handshake with this secret. */
async function isAccepted(secret: string, { seeds, signal }: SecretParts): Promise<boolean> {
  // Gossip reports the seeds that cannot be looked up.
  const lists = await Promise.all(seeds.map((seed) => addressesOfSeed(seed, () => {}).catch(() => [])));
  const addresses = lists.flat().slice(0, askedMax);
  if (addresses.length === 0) return false;
  const security = keysFromSecret(secret);
  await using transport = await createZmqTransport({
    id: "probe",
    listen: "tcp://127.0.0.1:*",
    security,
    onRefused() {},
  });
  const wait = { timeoutMs: answerMs, ...(signal && { signal }) };
  const answer = await Promise.any(addresses.map((address) => transport.discover(address, wait))).catch(
    () => {},
  );
  signal?.throwIfAborted();
  return answer !== undefined;
}
