// What nodes have learned within this version of the protocol. See "Features" in INTERNALS.md.
import { decode } from "./frames.ts";

/** Each feature has the paths of the methods, fields and values that need it. A released line never changes. */
export const features = {} as const;

export type Feature = keyof typeof features;

/** What a gateway announces. */
export const featureNames: readonly string[] = Object.keys(features);

/** Whether a value has something at a path. A step is a field, `*` for any field, or the condition `field=value`. */
function hasPath(value: unknown, steps: readonly string[]): boolean {
  const [step, ...rest] = steps;
  if (step === undefined) return value !== undefined;
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return false;
  if (Array.isArray(value)) return value.some((item) => hasPath(item, steps));
  if (step === "*") return Object.values(value).some((inner) => hasPath(inner, rest));
  const [field, wanted] = step.split("=");
  const inner: unknown = value[field as never];
  if (wanted !== undefined)
    return [inner].flat().some((one) => String(one) === wanted) && hasPath(value, rest);
  // A log's command is encoded separately.
  return hasPath(field === "command" && inner instanceof Uint8Array ? decode(inner) : inner, rest);
}

/** The features that this release has, and a node lacks. */
export class MissingFeatures {
  readonly names: readonly Feature[];
  readonly #paths: ReadonlyMap<string, readonly string[]>;

  constructor(announced: readonly string[] = []) {
    this.names = (Object.keys(features) as Feature[]).filter((name) => !announced.includes(name));
    const paths = this.names.flatMap((name): readonly string[] => features[name]);
    this.#paths = Map.groupBy(paths, (path) => path.split("/")[0]!);
  }

  /** Returns a missing path that an encoded call uses. Decodes only the calls of methods that have such paths. */
  usedBy(method: string, call: Uint8Array): string | undefined {
    const paths = this.#paths.get(method);
    if (paths === undefined) return undefined;
    const [, argument = null] = decode(call) as readonly unknown[];
    return paths.find((path) => hasPath(argument, path.split("/").slice(1)));
  }
}
