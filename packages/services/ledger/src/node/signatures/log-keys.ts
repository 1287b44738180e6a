import type { Signer, Verifier } from "../../core/signatures/keys.ts";
import { isSecretKey, readSigner, readVerifier } from "../../core/signatures/keys.ts";
import { LedgerOptionError } from "../../errors.ts";

/** The keys with which a ledger is opened. */
export interface LogKeys {
  readonly signer: Signer;
  /** Previous keys that sign too, for readers and witnesses that do not know the new key yet. */
  readonly previousSigners?: readonly Signer[];
  /** The keys that may have signed the folder. */
  readonly previous?: readonly Verifier[];
}

/** Verifiers of signed notes must accept 16 signatures, and witnesses need some of them. */
const previousSignersMax = 4;

/** Parses the options `key` and `previousKeys`. Throws `LedgerOptionError`, or `NoteFormatError`. */
export function readLogKeys(key: string, previousKeys: readonly string[], name?: string): LogKeys {
  const signer = readSigner(key);
  const secrets = [...new Set(previousKeys)].filter((one) => isSecretKey(one) && one !== key);
  if (secrets.length > previousSignersMax)
    throw new LedgerOptionError(
      `previousKeys can have at most ${previousSignersMax} secret keys. Pass verifier keys for the others.`,
    );
  const previous = previousKeys.map((one) =>
    isSecretKey(one) ? readSigner(one).verifier : readVerifier(one),
  );
  for (const verifier of [signer.verifier, ...previous]) checkKey(verifier, name ?? signer.verifier.name);
  return { signer, previousSigners: secrets.map(readSigner), previous };
}

function checkKey({ name, kind }: Verifier, wanted: string): void {
  if (kind !== "note")
    throw new LedgerOptionError("This is a witness's key. Create the log's key with `createKey(name)`.");
  if (name !== wanted)
    throw new LedgerOptionError(
      `The key belongs to ${name}, but the ledger's name is ${wanted}. A log cannot be renamed, as every receipt contains its name.`,
    );
}
