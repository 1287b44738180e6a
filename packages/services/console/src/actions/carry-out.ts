import { createHash } from "node:crypto";
import { errorText, withTimeLimit } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import { shortened } from "../format.ts";
import type { ActionContext, Panel } from "../panel.ts";
import type { Question } from "../views/question.ts";
import type { Visit } from "../views/visit.ts";
import type { ActionLog, ActionRecord } from "./action-log.ts";
import { enteredValue, type Order } from "./forms.ts";

interface Task {
  readonly panel: Panel;
  readonly order: Order;
  readonly visit: Visit;
  readonly log: ActionLog;
  readonly clock: Clock;
}

type Outcome =
  | { readonly refusal: string }
  | { readonly question: Question }
  | { readonly id: string; readonly record: ActionRecord };

const prepareMs = 8_000;

/** Carries out the order of a user who may do so, or says what is missing. */
export async function carryOut({ panel, order, visit, log, clock }: Task): Promise<Outcome> {
  const { action, targets, entered } = order;
  if (action === undefined) return { refusal: "There is no such action." };
  if (action.on !== "list" && targets.length === 0) return { refusal: "Select at least one row first." };
  if (action.on === "row" && targets.length > 1) return { refusal: "This action takes one row at a time." };
  const { field, label } = action;
  const { user } = visit.rights;
  const { within } = visit.place;
  const ids = targets.map(([id]) => id);
  const names = action.on === "list" && within !== "" ? [within] : ids.map((id) => panel.nameOf?.(id) ?? id);
  const revisions = new Map(
    targets.flatMap(([id, seen]) => (seen === undefined ? [] : [[id, seen] as const])),
  );
  const value = field ? enteredValue(field, order) : "";
  const context: ActionContext = { value: value ?? "", within, revisions, user };

  const ask = async (error?: string): Promise<Outcome> => {
    try {
      const prepared = await withTimeLimit(clock, prepareMs, async (signal) =>
        field?.prepare?.(ids, signal, context),
      );
      return { question: { action, targets, names, entered, error, ...prepared } };
    } catch (reason) {
      // The user's text must not get lost.
      if (entered !== undefined) return { question: { action, targets, names, entered, error } };
      return { refusal: errorText(reason) };
    }
  };
  if ((action.asksFirst && !order.isSure) || (field && entered === undefined)) return ask();
  if (value === undefined)
    return ask(field?.type === "time" ? "Enter a date and a time." : "Fill in the field.");

  const same = [visit.token, order.once ?? visit.once, panel.title, label, within, targets, value];
  const id = createHash("sha256").update(JSON.stringify(same)).digest("base64url").slice(0, 22);
  // Long values may be the user's data, which does not belong in a log.
  const subject = subjectOf(names, field?.type === "lines" ? "" : value);
  const about = { user, panel: panel.title, action: label, subject };
  const record = await log.run(id, about, (signal) => action.run(ids, signal, context));
  return field && record.state === "failed" ? ask(record.result) : { id, record };
}

function subjectOf(names: readonly string[], value: string): string {
  const first = names.slice(0, 5).map((name) => shortened(name, 100));
  const more = names.length > first.length ? ` and ${names.length - first.length} more` : "";
  return `${first.join(", ")}${more}${value && ` → ${shortened(value, 100)}`}`.trim();
}
