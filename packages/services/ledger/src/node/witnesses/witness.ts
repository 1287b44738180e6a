import { type Closable, closable, systemClock } from "@coterie/node-kit";
import { chooseOptions } from "@coterie/options";
import type { Clock, Disk } from "@coterie/ports";
import { type AtomicFile, fileDisk, lockFolder, openAtomicFile } from "@coterie/storage";
import { sha256 } from "../../core/merkle/hashes.ts";
import { readCheckpoint } from "../../core/signatures/checkpoint.ts";
import { readSigner, readVerifier, type Signer, type Verifier } from "../../core/signatures/keys.ts";
import { readNote, signatureLine } from "../../core/signatures/note.ts";
import { cosign } from "../../core/witnesses/cosignature.ts";
import { readSignedRequest, rejectionOf, type SignedRequest } from "../../core/witnesses/witness-request.ts";
import { LedgerOptionError, LedgerStoppedError } from "../../errors.ts";
import { type WitnessAnswer, type WitnessOptions, witnessTable } from "../../options.ts";

/** Signs a log's checkpoints if they are consistent with all earlier checkpoints. */
export interface Witness extends AsyncDisposable {
  /** The public key for verifying the witness's signatures. */
  readonly verifier: string;
  /** Handles an `add-checkpoint` request. Serve it over HTTP, or pass it to a ledger in the same process. */
  addCheckpoint(request: string): Promise<WitnessAnswer>;
  /** Returns the last signed checkpoint of a log, with the signatures of the log and the witness. */
  latest(log: string): Promise<string | undefined>;
}

/**
 * Opens a witness, which stores the last signed checkpoint of each log in a folder. Rejects with `LedgerOptionError`,
 * `NoteFormatError` for an invalid key, `FolderInUseError`, and disk errors.
 */
export async function createWitness(folder: string, options: WitnessOptions): Promise<Witness & Closable> {
  const { key, logs } = chooseOptions("createWitness", options, witnessTable, LedgerOptionError);
  const signer = readSigner(key);
  if (signer.verifier.kind === "note")
    throw new LedgerOptionError(
      'Create the witness\'s key with `createKey(name, "cosignature")` or `createKey(name, "ml-dsa-44")`.',
    );
  const known = Map.groupBy(logs.map(readVerifier), ({ name }) => name);
  const disk = fileDisk(folder);
  await disk.createFolder("");
  const lock = await lockFolder(folder);
  return closable(new WitnessNode({ disk, clock: systemClock(), signer, logs: known, lock }));
}

interface WitnessParts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly signer: Signer;
  readonly logs: ReadonlyMap<string, readonly Verifier[]>;
  readonly lock: AsyncDisposable;
}

class WitnessNode implements Witness {
  readonly #parts: WitnessParts;
  readonly #lastSigned: Map<string, Promise<AtomicFile>> = new Map();
  /** Requests are handled one at a time, because each request depends on the last signed checkpoint. */
  #last: Promise<unknown> = Promise.resolve();
  #closing: Promise<void> | undefined;

  constructor(parts: WitnessParts) {
    this.#parts = parts;
  }

  get verifier(): string {
    return this.#parts.signer.verifier.text;
  }

  async addCheckpoint(request: string): Promise<WitnessAnswer> {
    if (this.#closing) throw new LedgerStoppedError("The witness is closed. Open it again.");
    const parsed = readSignedRequest(request, this.#parts.logs);
    if ("status" in parsed) return parsed;
    const answered = this.#last.then(() => this.#sign(parsed));
    this.#last = answered.catch(() => {});
    return answered;
  }

  async latest(log: string): Promise<string | undefined> {
    const { value } = await this.#lastSignedBy(log);
    return value && Buffer.from(value).toString("utf8");
  }

  async #sign(parsed: SignedRequest): Promise<WitnessAnswer> {
    const file = await this.#lastSignedBy(parsed.next.origin);
    const last = file.value && readCheckpoint(readNote(Buffer.from(file.value).toString("utf8")).text);
    const rejection = rejectionOf(parsed, last);
    if (rejection) return rejection;
    const time = Math.floor(this.#parts.clock.wall() / 1_000);
    const line = signatureLine(cosign(parsed.note.text, time, this.#parts.signer));
    // Stores the checkpoint before replying, so that the witness never signs a contradictory checkpoint after a crash.
    await file.replace(Buffer.from(parsed.checkpoint + line)).catch((error: unknown) => {
      // After a failed write, the file must be opened again.
      this.#lastSigned.delete(parsed.next.origin);
      throw error;
    });
    return { status: 200, body: line };
  }

  #lastSignedBy(log: string): Promise<AtomicFile> {
    const found = this.#lastSigned.get(log);
    if (found) return found;
    const path = `signed/${Buffer.from(sha256(Buffer.from(log))).toString("hex")}`;
    const opened = openAtomicFile(this.#parts.disk, path);
    this.#lastSigned.set(log, opened);
    opened.catch(() => this.#lastSigned.delete(log));
    return opened;
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#closing ??= this.#last.then(() => this.#parts.lock[Symbol.asyncDispose]());
    return this.#closing;
  }
}
