import type { ExecutionContext } from "ava";
import type { Bucket } from "../../src/backup/buckets/bucket.ts";

/** What a backup needs from an empty bucket. `count` objects are listed in addition to a few. */
export async function checkBucket(t: ExecutionContext, bucket: Bucket, count = 3) {
  const { signal } = new AbortController();
  const listed = async (folder, after) => {
    const page = await bucket.list(folder, after, signal);
    return page.length === 0 ? [] : [...page, ...(await listed(folder, page.at(-1)))];
  };
  t.deepEqual(await listed("log/", ""), []);
  t.is(await bucket.read("log/0/0", signal), undefined);
  const races = await Promise.all(
    [0, 1, 2, 3].map((byte) => bucket.create("log/0/0", Uint8Array.of(byte), signal)),
  );
  t.is(races.filter(Boolean).length, 1);
  t.deepEqual([...(await bucket.read("log/0/0", signal))], [races.indexOf(true)]);
  const names = ["log/0/1", "log/1/0", ...Array.from({ length: count }, (_, i) => `log/2/${1_000 + i}`)];
  for (const name of [...names, "parts/0/0"]) await bucket.create(name, Uint8Array.of(1), signal);
  t.deepEqual(await listed("log/", "log/0/0"), names);
  t.deepEqual(await listed("log/", "log/0/9"), names.slice(1));
  for (const name of ["log/0/0", "log/0/1", "log/0/1"]) await bucket.remove(name, signal);
  t.deepEqual(await listed("log/", ""), names.slice(1));
}
