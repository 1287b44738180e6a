import test from "ava";
import { hashFromBytes } from "../../src/core/headers/hash.ts";
import { headersAfter, locatorOf } from "../../src/core/headers/locator.ts";
import { NonceSearch } from "../../src/core/nonce-search.ts";
import { HeaderChain, hashHeader, isMined, regtest, serializeHeader } from "../../src/index.ts";
import { headerAfter } from "../support/mined.ts";

const now = Date.UTC(2025, 0);
const chain = new HeaderChain(regtest);
for (let i = 0; i < 20; i++) chain.add(headerAfter(chain.best), now);
const side = chain.add(headerAfter(chain.at(10), { time: chain.at(10).header.time + 1 }), now);

test("a locator has the last header, and earlier ones at growing distances down to the first", (t) => {
  const heightsOf = (from) => locatorOf(from).map((hash) => chain.get(hashFromBytes(hash)).height);
  t.deepEqual(heightsOf(chain.best), [20, 19, 18, 16, 12, 4, 0]);
  t.deepEqual(heightsOf(chain.at(8)), [8, 7, 6, 4, 0]);
  t.deepEqual(heightsOf(chain.first), [0]);
});

test("a reply has the headers after the last common one, up to the limit", (t) => {
  const headers = (from, to) =>
    Array.from({ length: to - from + 1 }, (_, i) => serializeHeader(chain.at(from + i).header));
  t.deepEqual(headersAfter(locatorOf(chain.at(17)), chain, 500), headers(18, 20));
  t.deepEqual(headersAfter(locatorOf(chain.at(5)), chain, 3), headers(6, 8));
  t.deepEqual(headersAfter(locatorOf(chain.best), chain, 500), []);
  t.deepEqual(headersAfter(locatorOf(side), chain, 1), headers(11, 11), "the branch ends at height 10");
  const unknown = new Uint8Array(32);
  const first = locatorOf(chain.first);
  t.deepEqual(headersAfter([...Array(63).fill(unknown), ...first], chain, 1), headers(1, 1));
  t.deepEqual(headersAfter([...Array(64).fill(unknown), ...first], chain, 1), []);
});

test("a search finds the next valid nonce, and continues with 0 after the last one", (t) => {
  // One of 16 hashes is valid.
  const header = { ...chain.best.header, bits: 0x200fffff };
  const isValid = (nonce) => isMined(hashHeader({ ...header, nonce }), header.bits);
  for (const from of [0, 1_000, 2 ** 32 - 5]) {
    const search = new NonceSearch(header, from);
    const found = [];
    let tries = 0;
    while (found.length < 3) {
      const nonce = search.try(1);
      t.is(nonce !== undefined, isValid((from + tries) % 2 ** 32), `${from} + ${tries}`);
      tries++;
      if (nonce !== undefined) found.push(nonce);
    }
    const again = new NonceSearch(header, from);
    t.deepEqual([again.try(1_000), again.try(1_000), again.try(1_000)], found);
  }
});
