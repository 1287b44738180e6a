import { backupTo, put, restoreFrom, TestBucket } from "./backups.ts";
import { greeting, Nodes } from "./nodes.ts";

/** Clusters of one node each, with one bucket and one time. */
export class Site {
  bucket = new TestBucket();
  nodes: Nodes;
  world: Nodes["world"];
  lines: string[] = [];
  clockErrorMs = 0;
  #readers = 0;
  now: () => number;

  constructor(more: string[] = []) {
    this.nodes = new Nodes("branches", [
      ..."abcd",
      ...Array.from({ length: 12 }, (_, i) => `reader-${i}`),
      ...more,
    ]);
    this.world = this.nodes.world;
  }

  async launch(id, { mark = id, ...settings } = {}) {
    const prepare = (host) => {
      const wall = host.clock.wall.bind(host.clock);
      const start = wall() - this.world.now;
      this.now = () => start + this.world.now;
      if (id.length === 1) host.clock.wall = () => wall() + this.clockErrorMs;
      host.founderMarks = () => [mark];
    };
    const log = (line) => this.lines.push(line);
    this.world.crash(id);
    await this.nodes.start(id, { founders: [id], prepare, log, ...backupTo(this.bucket), ...settings });
  }

  async start(id, settings = {}) {
    await this.launch(id, settings);
    await this.world.until(() => this.world.node(id) || this.world.failures.length > 0, 120_000);
    if (this.world.failures.length > 0) throw this.world.failures.pop().error;
  }

  restore(id, request = {}, settings = {}) {
    return this.start(id, { ...restoreFrom(this.bucket, request), ...settings });
  }

  /** Resolves with a time at which the backup has the value. */
  async write(id, value) {
    await put(this.nodes, value, id);
    await this.world.runFor(1_500);
    const time = this.now();
    await this.world.runFor(100);
    return time;
  }

  /** What a restore gives. Afterwards, `said` has its log. */
  async read(request = {}) {
    const id = `reader-${this.#readers++}`;
    this.lines = [];
    await this.restore(id, request, { continuousBackup: undefined });
    return this.nodes.ask(id, greeting).finally(() => this.world.crash(id));
  }

  /** Lets time pass on both clocks of these nodes, without the cost of their timers. */
  async skip(ids, ms) {
    for (const id of ids) this.world.pause(id);
    await this.world.runFor(ms);
    for (const id of ids) this.world.resume(id);
    await this.world.runFor(6_000);
  }

  get said() {
    return this.lines.join("\n");
  }

  holdCopies() {
    this.bucket.before = (step) => /^create branches.*parts/.test(step) && new Promise(() => {});
  }
}

export async function running(settings = (_site) => ({})) {
  const site = new Site();
  await site.start("a", settings(site));
  return { site, first: await site.write("a", "first") };
}
