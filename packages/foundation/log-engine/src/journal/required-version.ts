import { errorText, type Host, NewerDataError } from "@coterie/node-kit";
import type { Disk } from "@coterie/ports";

// A member notes which version its commands have required, in the name of an empty file in the group's folder. So a state machine
// that is too old is refused at the start, before it opens a state on disk that has these commands already.

const pattern = /^needs-version-(\d+)$/;

const filesIn = async (disk: Disk, folder: string): Promise<string[]> =>
  (await disk.list(folder)).filter((name) => pattern.test(name));

/** The error for a state machine that is older than the group's data; undefined if the state machine is new enough. */
export function tooOld(group: string, version: number, required = 0): NewerDataError | undefined {
  if (required <= version) return undefined;
  return new NewerDataError(
    `Group ${group} has data of version ${required} of its state machine, and this node has version ${version}`,
  );
}

/** The version of the state machine that the commands in a group's folder require. */
export class RequiredVersion {
  readonly #host: Pick<Host, "disk" | "warn">;
  readonly #folder: string;
  #version: number;
  #stored: number;
  #writing: Promise<void> = Promise.resolve();

  private constructor(host: Pick<Host, "disk" | "warn">, folder: string, version: number) {
    this.#host = host;
    this.#folder = folder;
    this.#version = version;
    this.#stored = version;
  }

  /** Changes nothing on the disk. Throws the disk's errors. */
  static async read(host: Pick<Host, "disk" | "warn">, folder: string): Promise<RequiredVersion> {
    const versions = (await filesIn(host.disk, folder)).map((name) => Number(pattern.exec(name)![1]));
    return new RequiredVersion(host, folder, Math.max(0, ...versions));
  }

  get version(): number {
    return this.#version;
  }

  /** Stores a higher version in the background. After a crash or an error, the next start applies the commands and stores it. */
  raise(version: number): void {
    if (version <= this.#version) return;
    this.ensure(version)?.catch((error: unknown) =>
      this.#host.warn(`${this.#folder}/needs-version-${version} could not be created: ${errorText(error)}`),
    );
  }

  /** Like `raise`, but returns a promise unless the version is stored. It rejects with the disk's errors. */
  ensure(version: number): Promise<void> | undefined {
    if (version <= this.#stored) return undefined;
    this.#version = Math.max(this.#version, version);
    const { disk } = this.#host;
    const written = this.#writing.then(async () => {
      if (version <= this.#stored) return;
      await disk.createFolder(this.#folder);
      await (await disk.open(`${this.#folder}/needs-version-${version}`, { create: true }))[
        Symbol.asyncDispose
      ]();
      await disk.syncFolder(this.#folder);
      this.#stored = version;
    });
    this.#writing = written.catch(() => {});
    return written;
  }

  /** Resolves once the version is stored. */
  close(): Promise<void> {
    return this.#writing;
  }
}

/** Called when a group is destroyed. */
export async function removeRequiredVersion(disk: Disk, folder: string): Promise<void> {
  const names = await filesIn(disk, folder);
  for (const name of names) await disk.remove(`${folder}/${name}`);
  if (names.length > 0) await disk.syncFolder(folder);
}
