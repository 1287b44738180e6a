import type { MetricsDescription } from "@coterie/node-kit";
import { Histogram } from "@coterie/node-kit/internal";
import type { Disk } from "@coterie/ports";

const bounds: readonly number[] = [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5];

/** Measures the syncs of the files that `disk` opens from now on. Returns the description of the metric. */
export function measureSyncs(disk: Disk): MetricsDescription {
  const times = new Histogram(bounds);
  const { open } = disk;
  disk.open = async (path, options) => {
    const file = await open.call(disk, path, options);
    const { sync } = file;
    file.sync = () => {
      const began = performance.now();
      const synced = sync.call(file);
      const ended = (): void => times.observe((performance.now() - began) / 1_000);
      synced.then(ended, ended);
      return synced;
    };
    return file;
  };
  const help = "Duration of a disk sync, including the writes that it waits for.";
  return {
    prefix: "disk",
    gauges: {},
    counters: {},
    more: (add) => add({ name: "disk_sync_seconds", type: "histogram", help }, times.data),
  };
}
