import { type Archive, objectBytes } from "../format/archive.ts";
import { type Base, partName, type Run } from "../format/layout.ts";

/** Uploads one base, with one part in memory at a time. */
export class BaseUpload {
  readonly #archive: Archive;
  readonly #base: { run: Run; first: number; id: string; parts: number; bytes: number };

  constructor(archive: Archive, base: Pick<Base, "run" | "first" | "id">) {
    this.#archive = archive;
    this.#base = { ...base, parts: 0, bytes: 0 };
  }

  /** Resolves with the base, which still needs its first point. */
  async upload(
    chunks: AsyncIterable<Uint8Array>,
    progress: (text: string) => void,
  ): Promise<Omit<Base, "point" | "time">> {
    try {
      await this.#addParts(chunks, progress);
      return this.#base;
    } catch (error) {
      // The parts may have filled the bucket, which then takes no segments either.
      await this.discard();
      throw error;
    }
  }

  async #addParts(chunks: AsyncIterable<Uint8Array>, progress: (text: string) => void): Promise<void> {
    const base = this.#base;
    let part: Uint8Array[] = [];
    let bytes = 0;
    const store = async (): Promise<void> => {
      await this.#archive.addPart(base, base.parts++, part);
      base.bytes += bytes;
      [part, bytes] = [[], 0];
    };
    for await (const chunk of chunks) {
      part.push(chunk);
      bytes += chunk.length;
      if (bytes >= objectBytes) {
        await store();
        progress(
          `Uploading a full copy to ${this.#archive.url}: ${Math.round(base.bytes / 2 ** 20)} MiB so far.`,
        );
      }
    }
    if (bytes > 0) await store();
  }

  /** Deletes the parts of an upload that has failed. Never rejects, because pruning deletes them later. */
  async discard(): Promise<void> {
    const base = this.#base;
    try {
      for (; base.parts > 0; base.parts--) await this.#archive.remove(partName(base, base.parts - 1));
    } catch {}
  }
}
