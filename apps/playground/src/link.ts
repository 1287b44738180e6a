// A link holds everything that determines a run: `#setup=raft&seed=1&faults=network&actions=9000:crash:n1,12000:cut:n2:n3`, or `#story=NAME`.

/** Something that the reader did, such as `crash` with the argument `n1`. */
export interface Action {
  /** Whole virtual milliseconds. */
  readonly at: number;
  readonly verb: string;
  readonly args: readonly string[];
}

/** The levels of random faults. Each includes the ones before it. */
export const faultLevels = ["none", "network", "crashes", "disks"] as const;
export type FaultLevel = (typeof faultLevels)[number];

export interface Link {
  readonly story?: string | undefined;
  readonly setup?: string | undefined;
  readonly seed?: number | undefined;
  readonly faults?: FaultLevel | undefined;
  readonly actions?: readonly Action[] | undefined;
  /** The moment at which the player opens. */
  readonly at?: number | undefined;
  /** The digest of the run that was shared. */
  readonly digest?: string | undefined;
}

/** The link does not describe a run. */
export class LinkError extends Error {
  override readonly name = "LinkError";

  constructor(problem: string) {
    super(`This link is damaged: ${problem}. Ask for the link again, or choose a story.`);
  }
}

export const actionsMax = 200;

/** Quotes a part of a link, which may be very long. */
export const quote = (text: string): string => `"${text.length > 40 ? `${text.slice(0, 40)}…` : text}"`;

function wholeNumber(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (!/^\d{1,9}$/.test(text))
    throw new LinkError(`${name} must be a whole number of up to nine digits, but is ${quote(text)}`);
  return Number(text);
}

function parseLevel(text: string): FaultLevel {
  const level = faultLevels.find((name) => name === text);
  if (level) return level;
  throw new LinkError(`the level of faults must be one of ${faultLevels.join(", ")}, but is ${quote(text)}`);
}

function parseActions(text: string): Action[] {
  const parts = text.split(",");
  if (parts.length > actionsMax) throw new LinkError(`it has more than ${actionsMax} actions`);
  return parts.map((part) => {
    const [at, verb, ...args] = part.split(":");
    if (!verb) throw new LinkError(`the action ${quote(part)} is incomplete`);
    return { at: wholeNumber("the time of an action", at)!, verb, args };
  });
}

/** Throws `LinkError`. The run checks whether the actions are possible. */
export function parseLink(hash: string): Link {
  const fields = Object.fromEntries(new URLSearchParams(hash.replace(/^#/, "")));
  const { story, setup, seed, faults, actions, at, digest, ...others } = fields;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) throw new LinkError(`it has the unknown part ${quote(unknown)}`);
  if (story !== undefined && (setup ?? seed ?? faults ?? actions) !== undefined)
    throw new LinkError("it names a story, and also a run of its own");
  return {
    story,
    setup,
    digest,
    seed: wholeNumber("the seed", seed),
    faults: faults === undefined ? undefined : parseLevel(faults),
    at: wholeNumber("the time", at),
    actions: actions === undefined ? undefined : parseActions(actions),
  };
}

/** The digest comes first, so that a link that was cut off still has it, and the page notices the difference. */
export function formatLink({ digest, story, setup, seed, faults, at, actions = [] }: Link): string {
  const list = actions.map((action) => [action.at, action.verb, ...action.args].join(":")).join(",");
  const level = faults === "none" ? undefined : faults;
  const fields = Object.entries({
    digest,
    story,
    setup,
    seed,
    faults: level,
    at,
    actions: list || undefined,
  });
  return `#${fields.flatMap(([name, value]) => (value === undefined ? [] : [`${name}=${value}`])).join("&")}`;
}
