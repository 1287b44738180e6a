export { type Audit, type AuditOptions, auditLedger } from "./audit/audit.ts";
export type { Finding } from "./audit/finding.ts";
export { type Checkpoint, checkpointText, readCheckpoint } from "./core/checkpoint.ts";
export type { Cosigned } from "./core/cosignature.ts";
export { drawReceipt } from "./core/draw-receipt.ts";
export type { Entry } from "./core/entry.ts";
export { type Hash, leafHash } from "./core/hashes.ts";
export { type KeyPeriod, verifyKeys } from "./core/key-history.ts";
export { createKey, type KeyKind, type SecretKey, type VerifierKey, verifierOf } from "./core/keys.ts";
export { MerkleTree } from "./core/merkle-tree.ts";
export * from "./core/proofs.ts";
export { type Proven, type Trust, type VerifiedReceipt, verifyReceipt } from "./core/receipt.ts";
export { verifyDisclosed } from "./core/salted-hash.ts";
export * from "./errors.ts";
export { createLedger } from "./node/create-ledger.ts";
export type { Ledger } from "./node/ledger.ts";
export type { PersonalData } from "./node/personal-data.ts";
export { createWitness, type Witness } from "./node/witness.ts";
export type {
  AskWitness,
  LedgerLog,
  LedgerOptions,
  OpenLedgerLog,
  SharedLedgerOptions,
  WitnessAnswer,
  WitnessOptions,
} from "./options.ts";
export { createSharedLedger } from "./shared/create-shared-ledger.ts";
