import { Archive } from "../../src/backup/format/archive.ts";
import { Maintenance } from "../../src/backup/retention/maintenance.ts";
import { key, TestBucket } from "./backups.ts";

export const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000];
const run = { id: "run", first: 1, generation: 1, followsGap: false };

/** The maintenance of a backup without a cluster, so that weeks are cheap. It calls `Maintenance` as the uploader does. */
export class KeptBackup {
  now = 0;
  wallOffset = Date.UTC(2027, 0);
  bucket = new TestBucket();
  lines: string[] = [];
  needed = Number.POSITIVE_INFINITY;
  stateBytes = 1_000;
  /** Short pauses end at once, and time limits never. */
  clock = {
    now: () => this.now,
    wall: () => this.now + this.wallOffset,
    wake: (at, act) => {
      const timer = at < this.now + 5_000 ? setImmediate(act) : undefined;
      return () => clearImmediate(timer);
    },
  };
  archive;
  maintenance;
  last;
  base;

  constructor() {
    this.restart();
  }

  open(bucket = this.bucket.view()) {
    return new Archive({ bucket, key }, this.clock, new AbortController().signal);
  }

  restart() {
    const parts = {
      host: { clock: this.clock },
      settings: { retentionMs: 7 * dayMs },
      tell: (line) => this.lines.push(line),
      membership: {},
    };
    this.bucket = this.bucket.view();
    this.archive = this.open(this.bucket);
    this.maintenance = new Maintenance(parts, new AbortController().signal);
  }

  async append(data = Buffer.alloc(0), bytes = (this.last?.header.bytes ?? 0) + data.length) {
    const number = (this.last?.number ?? 0) + 1;
    const header = {
      run,
      time: this.clock.wall(),
      steadyTime: this.maintenance.steadyTime(this.last),
      bytes,
    };
    await this.archive.append({
      number,
      header,
      entries: {},
      documents: [{ name: `${number}`, bytes: data }],
    });
    this.last = { number, header };
  }

  /** Lets time pass, and uploads `data` if there is any. */
  async round(ms, data?) {
    this.now += ms;
    if (data || this.maintenance.isPointDue(this.last)) await this.append(data);
    if (this.maintenance.isDue)
      await this.maintenance.start(this.archive, this.last, this.base, this.needed, {
        merges: true,
        ownFrom: 0,
      });
    if (!this.maintenance.isBaseDue(this.base, this.last)) return;
    await this.append(undefined, 0);
    const { number, header } = this.last;
    const parts = Math.ceil(this.stateBytes / 2 ** 23);
    this.base = { ...header, id: "id", first: number, point: number, parts, bytes: this.stateBytes };
    for (let part = 0; part < parts; part++) await this.archive.addPart(this.base, part, []);
    await this.archive.addBase(this.base);
    this.maintenance.noteBase();
  }
}
