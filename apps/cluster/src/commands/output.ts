import { Presets, SingleBar } from "cli-progress";

export interface Progress extends Disposable {
  set(done: number): void;
}

/** Shows progress on standard error: as a bar in a terminal, otherwise as a line every two seconds. */
export function progress(title: string, total: number): Progress {
  const bar = new SingleBar(
    {
      format: `${title} {bar} {percentage}% {value}/{total}`,
      stream: process.stderr,
      noTTYOutput: !process.stderr.isTTY,
      notTTYSchedule: 2_000,
      hideCursor: true,
    },
    Presets.shades_classic,
  );
  bar.start(total, 0);
  return { set: (done) => bar.update(done), [Symbol.dispose]: () => bar.stop() };
}
