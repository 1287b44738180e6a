import { RefusedError } from "../../errors.ts";
import type { Hash } from "../headers/hash.ts";
import { type Header, headerBytes, parseHeader, serializeHeader } from "../headers/header.ts";
import { merkleRoot } from "../merkle.ts";
import { ByteReader, ByteWriter } from "./bytes.ts";
import { leafOf, readTransaction, type Transaction, writeTransaction } from "./transaction.ts";

export interface Block {
  readonly header: Header;
  /** The first transaction is the miner's reward. */
  readonly transactions: readonly Transaction[];
}

const transactionBytesMin = 8;

export function serializeBlock({ header, transactions }: Block): Uint8Array {
  const writer = new ByteWriter();
  writer.bytes(serializeHeader(header));
  writer.uint32(transactions.length);
  for (const transaction of transactions) writeTransaction(transaction, writer);
  return writer.finish();
}

/** Parses a block that was verified before. */
export function readBlock(bytes: Uint8Array): Block {
  const reader = new ByteReader(bytes);
  const header = parseHeader(reader.bytes(headerBytes));
  const transactions = reader.list(reader.uint32(), transactionBytesMin, () => readTransaction(reader));
  reader.end();
  return { header, transactions };
}

/**
 * Parses a block and compares its transactions with the header's Merkle root. Throws `RefusedError` if this copy is invalid.
 * Another copy may be valid, because anyone can combine a header with other transactions.
 */
export function parseBlock(bytes: Uint8Array): Block {
  const block = readBlock(bytes);
  if (merkleRootOf(block.transactions) !== block.header.merkleRoot)
    throw new RefusedError("transactions", "The transactions do not match the header's Merkle root.");
  return block;
}

/** Returns undefined if there are duplicate transactions. */
export function merkleRootOf(transactions: readonly Transaction[]): Hash | undefined {
  return merkleRoot(transactions.map(leafOf));
}
