import { createWriteStream, fchmodSync, fstatSync, fsync, rmSync, statSync } from "node:fs";
import { open, rename, rm } from "node:fs/promises";
import { constants } from "node:os";
import { dirname, resolve } from "node:path";
import type { Writable } from "node:stream";
import { isatty } from "node:tty";
import { promisify } from "node:util";
import { SettingsError } from "../../errors.ts";
import { onOutputFailure } from "../../terminal.ts";

export type Write = (chunk: Uint8Array) => Promise<void>;
type Fill<Result> = (write: Write) => Promise<Result>;

const privateMode = 0o600;
const endingSignals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** Under Yarn's Plug'n'Play, file handles have no working `sync`. */
const sync = (fd: number): Promise<void> => promisify(fsync)(fd);

export function isStandardOutput(path: string): boolean {
  if (path === "-") return true;
  const [found, output] = [
    statSync(path, { throwIfNoEntry: false, bigint: true }),
    fstatSync(1, { bigint: true }),
  ];
  return found?.ino === output.ino && found.dev === output.dev;
}

/** Writes private data to a file, to a pipe, or for `-` to standard output. Throws `SettingsError`, and the system's errors. */
export async function writeOutput<Result>(path: string, fill: Fill<Result>): Promise<Result> {
  if (isStandardOutput(path)) {
    // If the reader ends early, the command must fail.
    onOutputFailure("go on");
    // For a file, `process.stdout` does not notice a partial write.
    const output: Writable = fstatSync(1).isFile()
      ? createWriteStream("", { fd: 1, autoClose: false }).on("error", () => {})
      : process.stdout;
    return stream(1, fill, promisify<Uint8Array, void>(output.write).bind(output));
  }
  const found = statSync(path, { throwIfNoEntry: false });
  const isDescriptor = /^\/(dev\/std(in|out|err)|(dev|proc\/[^/]+)\/fd\/\d+)$/.test(resolve(path));
  if (!isDescriptor && (found === undefined || found.isFile())) return replaceFile(path, fill);
  if (found?.isBlockDevice()) throw new SettingsError(`${path} is a disk: give a file.`);
  const file = await open(path, "a", privateMode);
  return stream(file.fd, fill, (chunk) => file.writeFile(chunk)).finally(() => file.close());
}

async function stream<Result>(fd: number, fill: Fill<Result>, write: Write): Promise<Result> {
  if (isatty(fd)) throw new SettingsError("A terminal cannot show this data: give a file, or add a pipe.");
  const found = fstatSync(fd);
  if (found.isFile() && found.uid === process.getuid?.()) fchmodSync(fd, privateMode);
  const result = await fill((chunk) =>
    write(chunk).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== "EPIPE") throw error;
      throw new SettingsError("The program that reads the pipe has ended early, so its copy is incomplete.");
    }),
  );
  if (found.isFile()) await sync(fd);
  return result;
}

/** The file gets its name only when it is complete and on disk, so that an earlier file is kept until then. */
async function replaceFile<Result>(path: string, fill: Fill<Result>): Promise<Result> {
  const temporary = `${path}.${process.pid}.part`;
  const end = (signal: NodeJS.Signals): void => {
    rmSync(temporary, { force: true });
    process.exit(128 + constants.signals[signal]);
  };
  for (const signal of endingSignals) process.on(signal, end);
  try {
    const file = await open(temporary, "wx", privateMode);
    try {
      const result = await fill((chunk) => file.writeFile(chunk));
      await sync(file.fd);
      await file.close();
      await rename(temporary, path);
      await syncFolder(dirname(path));
      return result;
    } catch (error) {
      await file.close();
      await rm(temporary, { force: true });
      throw error;
    }
  } finally {
    for (const signal of endingSignals) process.off(signal, end);
  }
}

async function syncFolder(path: string): Promise<void> {
  if (process.platform === "win32") return;
  const folder = await open(path);
  await sync(folder.fd).finally(() => folder.close());
}
