import { createHash } from "node:crypto";
import { type Bench, opsPerSecond } from "@coterie/bench";
import { merkleRoot } from "../src/core/merkle.ts";
import { NonceSearch } from "../src/core/nonce-search.ts";
import { type Header, HeaderChain, parseHeader, regtest, serializeHeader } from "../src/index.ts";

export const peers: Readonly<Record<string, string>> = { "bitcoinjs-lib": "7.0.5", merkletreejs: "0.6.0" };

interface Bitcoinjs {
  readonly Block: { fromBuffer(bytes: Uint8Array): { getId(): string; checkProofOfWork(): boolean } };
}

interface Merkletreejs {
  readonly MerkleTree: new (
    leaves: readonly Buffer[],
    hash: (data: Buffer) => Buffer,
    options: { readonly isBitcoinTree: boolean },
  ) => { getHexRoot(): string };
}

/** Mines a chain at the lowest difficulty. */
function minedHeaders(count: number): Uint8Array[] {
  const headers: Uint8Array[] = [];
  const chain = new HeaderChain(regtest);
  while (headers.length < count) {
    const { hash, header } = chain.best;
    const next: Header = { ...header, previous: hash, time: header.time + 1, nonce: 0 };
    const mined = { ...next, nonce: new NonceSearch(next, 0).try(2 ** 20)! };
    headers.push(serializeHeader(mined));
    chain.add(mined, Number.POSITIVE_INFINITY);
  }
  return headers;
}

/** A CommonJS package is the `default` export. */
async function load<T>(bench: Bench, name: string): Promise<T | undefined> {
  const module = await bench.peer<T & { default?: T }>(name);
  return module?.default ?? module;
}

export async function run(bench: Bench): Promise<void> {
  const headers = minedHeaders(10_000);
  const bitcoinjs = await load<Bitcoinjs>(bench, "bitcoinjs-lib");
  await bench.compare({
    case: "headers parsed and validated (bitcoinjs-lib: only hash and work)",
    unit: "headers/s",
    better: "higher",
    ours: () =>
      opsPerSecond((n) => {
        let chain = new HeaderChain(regtest);
        for (let i = 0; i < n; i++) {
          if (i % headers.length === 0) chain = new HeaderChain(regtest);
          chain.add(parseHeader(headers[i % headers.length]!), Number.POSITIVE_INFINITY);
        }
      }),
    peers: {
      "bitcoinjs-lib":
        bitcoinjs &&
        (() =>
          opsPerSecond((n) => {
            for (let i = 0; i < n; i++) {
              const block = bitcoinjs.Block.fromBuffer(headers[i % headers.length]!);
              if (!block.checkProofOfWork() || block.getId() === "") throw new Error("a header is invalid");
            }
          })),
    },
  });

  const leaves = Array.from({ length: 2_000 }, (_, i) => createHash("sha256").update(`${i}`).digest());
  const hashes = leaves.map((leaf) => leaf.toString("hex"));
  const merkletreejs = await load<Merkletreejs>(bench, "merkletreejs");
  const sha256 = (data: Buffer): Buffer => createHash("sha256").update(data).digest();
  await bench.compare({
    case: "Merkle root of 2,000 transactions",
    unit: "roots/s",
    better: "higher",
    ours: () =>
      opsPerSecond((n) => {
        for (let i = 0; i < n; i++) merkleRoot(hashes);
      }),
    peers: {
      merkletreejs:
        merkletreejs &&
        (() =>
          opsPerSecond((n) => {
            for (let i = 0; i < n; i++)
              new merkletreejs.MerkleTree(leaves, sha256, { isBitcoinTree: true }).getHexRoot();
          })),
    },
  });
}
