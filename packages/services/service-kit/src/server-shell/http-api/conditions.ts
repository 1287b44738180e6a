import { Problem } from "./problem.ts";

/** An entity tag that a client sends (RFC 9110 §8.8.3). This server, a proxy or another server may have created the tag. */
interface Tag {
  readonly isWeak: boolean;
  readonly opaque: string;
}

type Tags = "*" | readonly Tag[];

export interface ConditionHeaders {
  readonly "if-match"?: string | undefined;
  readonly "if-none-match"?: string | undefined;
}

/** Converts a revision to an entity tag. */
export function entityTag(revision: number): string {
  return `"${revision}"`;
}

/** Matches a tag, or a revision without quotes, up to the next comma or the end. A quoted tag may contain commas. */
const element = /[\s,]*(?:(W\/)?"([\x21\x23-\x7e\x80-\xff]*)"|(\d{1,16}))\s*(?=,|$)/y;

function parseTags(header: string, value: string): Tags {
  const list = value.trim();
  if (list === "*") return list;
  const tags: Tag[] = [];
  element.lastIndex = 0;
  while (element.lastIndex < list.length) {
    const [found, weak, opaque, digits = ""] = element.exec(list) ?? [];
    if (found === undefined) break;
    tags.push({ isWeak: weak !== undefined, opaque: opaque ?? digits });
    if (/^[\s,]*$/.test(list.slice(element.lastIndex))) return tags;
  }
  throw new Problem(
    400,
    "MALFORMED_CONDITION",
    `${header}: ${list.slice(0, 80)} is not a list of entity tags: send the ETag that a GET of the key returned, for instance "7", or *.`,
  );
}

const absent = 0;

/** The conditions that a request's headers set on the key's revision (RFC 9110 §13.1). A missing key has the revision 0. */
export class Preconditions {
  readonly #match: Tags | undefined;
  readonly #noneMatch: Tags | undefined;

  /** Throws `Problem`. */
  constructor(headers: ConditionHeaders) {
    const { "if-match": match, "if-none-match": noneMatch } = headers;
    this.#match = match === undefined ? undefined : parseTags("If-Match", match);
    this.#noneMatch = noneMatch === undefined ? undefined : parseTags("If-None-Match", noneMatch);
  }

  /** Returns the conditions of a read. Malformed conditions are ignored. */
  static ofRead(headers: ConditionHeaders): Preconditions {
    try {
      return new Preconditions(headers);
    } catch {
      return new Preconditions({});
    }
  }

  /** Returns the header whose condition fails; `If-Match` first (§13.2.2). Weak tags only match `If-None-Match` (§8.8.3.2). */
  failing(revision: number): "if-match" | "if-none-match" | undefined {
    const matches = (tags: Tags, weakToo: boolean): boolean =>
      revision !== absent &&
      (tags === "*" ||
        tags.some(({ isWeak, opaque }) => (weakToo || !isWeak) && opaque === String(revision)));
    if (this.#match !== undefined && !matches(this.#match, false)) return "if-match";
    if (this.#noneMatch !== undefined && matches(this.#noneMatch, true)) return "if-none-match";
    return undefined;
  }

  /** The response to a request whose conditions fail at this revision. */
  refusal(revision: number): Problem {
    if (this.failing(revision) === "if-none-match")
      return new Problem(412, "KEY_EXISTS", `The key exists already, at revision ${revision}.`, { revision });
    const where = revision === absent ? "does not exist" : `is at revision ${revision}`;
    const what = this.#isWeakly(revision)
      ? `A weak tag never matches: send If-Match: ${entityTag(revision)}, without W/.`
      : "Read it again, and retry with its current ETag as If-Match.";
    return new Problem(412, "REVISION_MISMATCH", `The key ${where}. ${what}`, { revision });
  }

  /** Whether `If-Match` fails only because the tag is weak. Proxies that compress responses make their tags weak. */
  #isWeakly(revision: number): boolean {
    const tags = this.#match;
    return Array.isArray(tags) && tags.some((tag: Tag) => tag.isWeak && tag.opaque === String(revision));
  }

  /** The conditions as one that a store can check: the key's revision, or whether it exists. `several` if that is not possible. */
  get condition(): number | "present" | "absent" | "none" | "several" {
    const [match, noneMatch] = [this.#match, this.#noneMatch];
    if (match === undefined && noneMatch === undefined) return "none";
    if (match === undefined) return noneMatch === "*" ? "absent" : "several";
    if (noneMatch !== undefined) return "several";
    if (match === "*") return "present";
    const [tag] = match;
    const revision = Number(tag?.opaque);
    const isOne =
      match.length === 1 &&
      !tag!.isWeak &&
      String(revision) === tag!.opaque &&
      Number.isSafeInteger(revision);
    return isOne ? revision : "several";
  }
}
