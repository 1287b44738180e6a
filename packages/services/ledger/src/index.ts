export type { Closable } from "@coterie/node-kit";
export { type Audit, type AuditOptions, auditLedger } from "./audit/audit.ts";
export type { Finding } from "./audit/finding.ts";
export type { Entry } from "./core/entries/entry.ts";
export { verifyDisclosed } from "./core/entries/salted-hash.ts";
export { type Hash, leafHash } from "./core/merkle/hashes.ts";
export { MerkleTree } from "./core/merkle/merkle-tree.ts";
export * from "./core/merkle/proofs.ts";
export { type Trust, type VerifiedReceipt, verifyReceipt } from "./core/receipt.ts";
export type { Checkpoint } from "./core/signatures/checkpoint.ts";
export { type KeyPeriod, verifyKeys } from "./core/signatures/key-history.ts";
export type { KeyKind, SecretKey, VerifierKey } from "./core/signatures/keys.ts";
export { createKey, verifierOf } from "./core/signatures/keys.ts";
export type { Cosigned } from "./core/witnesses/cosignature.ts";
export * from "./errors.ts";
export { createLedger } from "./node/create-ledger.ts";
export type { Ledger } from "./node/ledger.ts";
export type { PersonalData } from "./node/personal-data.ts";
export { createWitness, type Witness } from "./node/witnesses/witness.ts";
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
