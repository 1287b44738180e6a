import { Archive } from "../../src/backup/format/archive.ts";
import { findRanges } from "../../src/backup/restore/points.ts";
import { findProblems } from "../../src/verify-backup.ts";
import { Nodes } from "./nodes.ts";

export const key = "a key for tests, with 32 letters";

/** A bucket in memory. `before` and `after` are called around each request, and may throw or hang. */
export class TestBucket {
  url = "test://bucket";
  namesMax = 7;
  objects = new Map<string, Uint8Array>();
  /** The requests that have changed an object. */
  changes: string[] = [];
  before = (_step: string): unknown => undefined;
  after = (_step: string): unknown => undefined;

  async #request(step, act) {
    await this.before(step);
    const result = act();
    await this.after(step);
    return result;
  }

  create(name, bytes) {
    return this.#request(`create ${name}`, () => {
      if (this.objects.has(name)) return false;
      this.objects.set(name, bytes);
      this.changes.push(`create ${name}`);
      return true;
    });
  }

  read(name) {
    return this.#request(`read ${name}`, () => this.objects.get(name));
  }

  list(folder, after) {
    return this.#request(`list ${folder}`, () =>
      this.names(folder)
        .filter((name) => name > after)
        .slice(0, this.namesMax),
    );
  }

  remove(name) {
    return this.#request(`remove ${name}`, () => {
      if (this.objects.delete(name)) this.changes.push(`remove ${name}`);
    });
  }

  names(folder = "") {
    return [...this.objects.keys()].filter((name) => name.startsWith(folder)).sort();
  }

  /** The same objects, for another node and without the faults. */
  view() {
    return Object.assign(new TestBucket(), { objects: this.objects, changes: this.changes });
  }

  copy() {
    return Object.assign(new TestBucket(), { objects: new Map(this.objects) });
  }
}

export const backupTo = (bucket, more = {}) => ({
  continuousBackup: {
    bucket,
    key,
    retentionMs: 3_600_000,
    intervalMs: 500,
    backlogBytesMax: 2 ** 20,
    ...more,
  },
});

export const restoreFrom = (bucket, more = {}) => ({
  continuousRestore: { settings: () => ({ bucket, key, ...more }) },
});

/** Starts a cluster of one node in a new world. Throws the node's error. */
export async function single(seed, settings, ids = ["a"]) {
  const nodes = new Nodes(seed, ids);
  await nodes.start("a", { founders: ["a"], ...settings });
  await nodes.world.until(() => nodes.world.node("a") || nodes.world.failures.length > 0, 60_000);
  if (nodes.world.failures.length > 0) throw nodes.world.failures[0].error;
  return nodes;
}

export const restored = (bucket, more = {}) => single("restored", restoreFrom(bucket.view(), more));

const stillClock = { now: () => 0, wall: () => 0, wake: () => () => {} };
export const archiveOf = (bucket) =>
  new Archive({ bucket: bucket.view(), key }, stillClock, new AbortController().signal);
export const problemsOf = (bucket) => findProblems(archiveOf(bucket));
export const rangesOf = (bucket) => findRanges(archiveOf(bucket));

export const put = (nodes, value, id = "a") =>
  nodes.ask(id, async (cluster) => (await cluster.store()).put("greeting", value));
export const wallOf = (nodes, id = "a") => nodes.world.node(id).host.clock.wall();
export const problemOf = (nodes, id = "a") => nodes.world.node(id).status().backup.problem;
