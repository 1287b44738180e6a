import { readFileSync } from "node:fs";
import * as module from "node:module";
import { pathToFileURL } from "node:url";
import { PlantError } from "./errors.ts";

/** A deliberate bug: one text of a source file is replaced while the file is loaded. */
export interface PlantedBug {
  readonly name: string;
  /** A sentence about the bug. */
  readonly what: string;
  /** The source file, as an absolute path or a `file:` URL. */
  readonly file: string | URL;
  /** A text that occurs exactly once in the file. */
  readonly find: string;
  /** The text that replaces it. */
  readonly replace: string;
  /** The simulation must find the bug within this many seeds. */
  readonly withinSeeds: number;
  /** The suite that must find the bug. Default: the suite in the same folder as the table of planted bugs. */
  readonly suite?: string | undefined;
}

/** The result of `plant`. */
export interface Planted {
  /** Whether the file has been loaded with the bug. If not, `plant` was called too late, or no code imports the file. */
  readonly took: boolean;
}

/**
 * Plants a bug in this process: from now on the file is loaded with the change. Call it before the file is imported. For this
 * reason, `plant` has its own entry point, `@coterie/simulation/plant`, which loads no protocol. The source files are not
 * changed, and production code needs no switches.
 *
 * Throws `PlantError` if the text does not occur exactly once in the file, because then the table of planted bugs is out of
 * date.
 */
export function plant(bug: PlantedBug): Planted {
  if (bug?.file === undefined || typeof bug.find !== "string" || typeof bug.replace !== "string")
    throw new PlantError("plant takes one object: { name, what, file, find, replace, withinSeeds }");
  const url =
    bug.file instanceof URL || bug.file.startsWith("file://") ? new URL(bug.file) : pathToFileURL(bug.file);
  const source = readFileSync(url, "utf8");
  const places = source.split(bug.find).length - 1;
  if (places !== 1)
    throw new PlantError(
      `${bug.name}: its text occurs ${places} times in ${url.pathname}, not once: ${bug.find}`,
    );
  let took = false;
  if (module.registerHooks === undefined)
    throw new PlantError(`${bug.name}: planting a bug requires module hooks: use Node.js`);
  module.registerHooks({
    load(loaded, context, next) {
      const result = next(loaded, context);
      if (loaded !== url.href || result.source === undefined) return result;
      took = true;
      return { ...result, source: String(textOf(result.source)).replace(bug.find, () => bug.replace) };
    },
  });
  return {
    get took() {
      return took;
    },
  };
}

function textOf(source: string | ArrayBuffer | NodeJS.TypedArray): string {
  return typeof source === "string" ? source : Buffer.from(source as Uint8Array).toString("utf8");
}
