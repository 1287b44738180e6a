import type { Action, Field, Panel } from "../panel.ts";

/** A row that an action is applied to, as the user saw it. */
export type Target = readonly [id: string, revision?: number];

/** What a form asks for. */
export interface Order {
  /** Undefined if the panel has no such action. */
  readonly action: Action | undefined;
  readonly targets: readonly Target[];
  /** The text in the action's field; undefined if the user was not asked yet. */
  readonly entered: string | undefined;
  /** The minutes from the user's time zone to UTC. */
  readonly offset: number;
  readonly isSure: boolean;
  /** Differs for each page that was shown, so that a form which arrives twice is recognised. */
  readonly once: string | undefined;
}

/** Ids are sent as JSON, because browsers change line breaks and some other characters in forms. */
export const encodeTarget = (target: Target): string => JSON.stringify(target);

/** The value of a button that has its own rows, and ignores the selection. */
export const encodeButton = (label: string, targets: readonly Target[]): string =>
  JSON.stringify([label, ...targets]);

function listIn(json: string): readonly unknown[] {
  try {
    const list: unknown = JSON.parse(json);
    return Array.isArray(list) ? list : [];
  } catch {
    return [];
  }
}

function isTarget(value: unknown): value is Target {
  return (
    Array.isArray(value) && typeof value[0] === "string" && ["undefined", "number"].includes(typeof value[1])
  );
}

export function orderOf(form: URLSearchParams, { actions = [] }: Panel): Order {
  const button = form.get("button");
  const selected = [...form.getAll("row").map(listIn), ...form.getAll("id").map((id) => [id])];
  const [label, ...rows] = button === null ? [form.get("action"), ...selected] : listIn(button);
  const action = actions.find((one) => one.label === label);
  const unique = new Map(rows.filter(isTarget).map((target) => [target[0], target]));
  return {
    action,
    targets: action?.on === "list" ? [] : [...unique.values()],
    entered: form.get("value")?.replaceAll("\r\n", "\n"),
    offset: Number(form.get("offset")) || 0,
    isSure: form.get("sure") === "yes",
    once: form.get("once") ?? undefined,
  };
}

/** The value for the action; undefined if the entered text is invalid. */
export function enteredValue({ type = "text" }: Field, { entered = "", offset }: Order): string | undefined {
  if (type === "lines") return entered;
  if (type === "text") return entered.trim() || undefined;
  if (!/^\d{4}-\d\d-\d\dT\d\d:\d\d(?::\d\d(?:\.\d+)?)?$/.test(entered)) return undefined;
  const time = new Date(Date.parse(`${entered}Z`) + offset * 60_000);
  return Number.isNaN(time.getTime()) ? undefined : time.toISOString();
}
