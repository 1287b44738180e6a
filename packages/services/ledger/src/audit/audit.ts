import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { checkNode } from "@coterie/node-kit";
import { refuseUnknown } from "@coterie/options";
import { type Disk, equalBytes } from "@coterie/ports";
import { leafHash } from "../core/merkle/hashes.ts";
import { readReceipt, receiptMark } from "../core/receipt.ts";
import { type Checkpoint, readCheckpoint } from "../core/signatures/checkpoint.ts";
import { readKeyHistory } from "../core/signatures/key-history.ts";
import { readVerifier, type Verifier, type VerifierKey, verifierOf } from "../core/signatures/keys.ts";
import { openNote, readNote } from "../core/signatures/note.ts";
import { LedgerOptionError } from "../errors.ts";
import { TiledTree } from "../node/merkle/tiled-tree.ts";
import { PersonalFiles, personalFolder } from "../node/personal-data.ts";
import { keysPath, PublicFiles, publicFolder } from "../node/public-files.ts";
import { type CheckpointSnapshot, takeSnapshot } from "./checkpoint-snapshot.ts";
import { describeFindings, type Finding, type RawFinding } from "./finding.ts";
import { PublicAudit } from "./public-audit.ts";
import { type JournalContents, readJournal } from "./read-journal.ts";
import { readOnlyDisk } from "./read-only-disk.ts";

export interface AuditOptions {
  /** The log's verifier key, obtained from its owner. Default: derived from the key in the folder. */
  readonly log?: VerifierKey;
  /** Receipts or checkpoints stored elsewhere, needed to detect that the log was truncated or completely rewritten. */
  readonly receipts?: readonly string[];
}

export interface Audit {
  /** Number of entries in the folder. */
  readonly size: number;
  /** Differences from the signed state; empty if there are none. */
  readonly findings: readonly Finding[];
}

/** Maximum number of attempts. The audit starts again if a running ledger publishes in the meantime. */
const triesMax = 5;

/**
 * Checks all data in a ledger's folder, or in a copy of its public files, and reports every change. Does not write, and works
 * while the ledger is running. Rejects with `LedgerOptionError`, `NoteFormatError`, and `NotProvenError` for receipts of
 * another log.
 */
export async function auditLedger(folder: string, options: AuditOptions = {}): Promise<Audit> {
  checkNode();
  if (typeof folder !== "string" || !existsSync(folder))
    throw new LedgerOptionError(`The folder ${folder} does not exist.`);
  refuseUnknown("auditLedger", options, ["log", "receipts"], LedgerOptionError);
  const verifier = readVerifier(options.log ?? (await verifierIn(folder)));
  const isCopy = !existsSync(join(folder, publicFolder)) && existsSync(join(folder, "checkpoint"));
  const disk = isCopy ? asPublicFolder(readOnlyDisk(folder)) : readOnlyDisk(folder);
  // A receipt can only add findings, so every key that the log has had is good enough for it.
  const history = (await keysIn(new PublicFiles(disk))) ?? [];
  const known = history.some(({ text }) => text === verifier.text) ? history : [verifier];
  const receipts = (options.receipts ?? []).map((receipt) => checkpointOf(receipt, known));
  for (let tries = 1; ; tries++) {
    const snapshot = await takeSnapshot(disk, (note) => unsigned(note).size);
    const audit = await auditOnce(snapshot, verifier, receipts, isCopy);
    const after = await new PublicFiles(disk).readCheckpoint();
    if (audit.findings.length === 0 || snapshot.note === after || tries === triesMax) return audit;
  }
}

async function verifierIn(folder: string): Promise<string> {
  const secret = await readFile(join(folder, "key"), "utf8").catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === "ENOENT" || cause.code === "ENOTDIR") return undefined;
    const advice = "Pass the log's verifier key as option log.";
    throw new LedgerOptionError(`The key cannot be read: ${cause.message}. ${advice}`, { cause });
  });
  if (secret === undefined)
    throw new LedgerOptionError(`There is no key in ${folder}. Pass the log's verifier key as option log.`);
  return verifierOf(secret.trim());
}

/** Presents a copy of the public files as a ledger's folder. */
function asPublicFolder(disk: Disk): Disk {
  const within = (path: string): string => path.slice(publicFolder.length + 1);
  return { ...disk, open: (path) => disk.open(within(path)), list: async () => [] };
}

/** The keys that the log has had, the current one last. Empty if there is no history, and undefined if it is damaged. */
async function keysIn(files: PublicFiles): Promise<readonly Verifier[] | undefined> {
  const note = await files.readKeys();
  try {
    return note === undefined ? [] : readKeyHistory(note).map(({ verifier }) => readVerifier(verifier));
  } catch {
    return undefined;
  }
}

/** Parses the checkpoint in a receipt, or a checkpoint on its own. */
function checkpointOf(text: string, verifiers: readonly Verifier[]): Checkpoint {
  const note = text.startsWith(receiptMark) ? readReceipt(text).checkpoint : text;
  return readCheckpoint(openNote(note, verifiers));
}

async function auditOnce(
  { note, disk }: CheckpointSnapshot,
  verifier: Verifier,
  receipts: readonly Checkpoint[],
  isCopy: boolean,
): Promise<Audit> {
  const signed = signedBy(verifier, note);
  const facts: RawFinding[] = signed ? [] : [{ what: "unsigned", file: `${publicFolder}/checkpoint` }];
  // An unsigned checkpoint still helps to check the other files.
  const { size, root } = signed ?? unsigned(note);
  const files = new PublicFiles(disk);
  const keys = await keysIn(files);
  const current = keys?.at(-1);
  if (keys === undefined || (signed && current && !signedBy(current, note)))
    facts.push({ what: "damaged", file: keysPath });
  const journal: JournalContents = isCopy ? { entries: [], facts: [] } : await readJournal(disk, size);
  facts.push(...(await new PublicAudit(files, size).run()), ...journal.facts);
  const total = size + journal.entries.length;
  const tree = await TiledTree.open(files, size).catch(() => undefined);
  if (tree) {
    if (signed && !equalBytes(tree.root(), root) && !facts.some(({ what }) => what === "rewritten"))
      facts.push({ what: "rewritten", first: 0, last: size - 1 });
    for (const entry of journal.entries) tree.add(leafHash(entry));
  }
  facts.push(...(await compareReceipts(receipts, total, tree)));
  if (!isCopy) facts.push(...(await damagedData(disk)));
  return { size: total, findings: describeFindings(facts) };
}

function signedBy(verifier: Verifier, note: string | undefined): Checkpoint | undefined {
  try {
    const checkpoint = readCheckpoint(openNote(note ?? "", verifier));
    return checkpoint.origin === verifier.name ? checkpoint : undefined;
  } catch {
    return undefined;
  }
}

function unsigned(note: string | undefined): { size: number; root: Uint8Array } {
  try {
    return readCheckpoint(readNote(note ?? "").text);
  } catch {
    return { size: 0, root: new Uint8Array() };
  }
}

/** Reports personal data that does not match its salted hash. A missing or empty file means that its data was erased. */
async function damagedData(disk: Disk): Promise<RawFinding[]> {
  const facts: RawFinding[] = [];
  const data = new PersonalFiles(disk);
  for (const folder of await disk.list(personalFolder))
    for (const name of await disk.list(`${personalFolder}/${folder}`))
      if (!(await data.isWhole(folder, name)))
        facts.push({ what: "damaged", file: `${personalFolder}/${folder}/${name}` });
  return facts;
}

/** Checks that the log has only grown since each receipt was issued. */
async function compareReceipts(
  receipts: readonly Checkpoint[],
  total: number,
  tree: TiledTree | undefined,
): Promise<RawFinding[]> {
  const latest = Math.max(0, ...receipts.map(({ size }) => size));
  const facts: RawFinding[] = latest > total ? [{ what: "cut", first: total, last: latest - 1 }] : [];
  let unchangedSize = 0;
  for (const { size, root } of [...receipts].sort((a, b) => a.size - b.size)) {
    if (size > total || tree === undefined) break;
    const present = await tree.rootOf(size).catch(() => undefined);
    if (present === undefined) continue;
    if (!equalBytes(present, root))
      return [...facts, { what: "rewritten", first: unchangedSize, last: size - 1 }];
    unchangedSize = size;
  }
  return facts;
}
