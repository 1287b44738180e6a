import { encodeTarget, type Target } from "../actions/forms.ts";
import { linkTo, type Place } from "../address.ts";
import { shortened } from "../format.ts";
import { type Html, html } from "../html.ts";
import type { Action, Field } from "../panel.ts";
import { formFields, hidden, type Visit } from "./visit.ts";

/** Asks for a confirmation or a value before an action. */
export interface Question {
  readonly action: Action;
  readonly targets: readonly Target[];
  readonly names: readonly string[];
  /** The field's first value. */
  readonly value?: string;
  readonly choices?: readonly string[];
  /** What the user entered at the last try, and why it failed. */
  readonly entered: string | undefined;
  readonly error: string | undefined;
}

const namesMax = 8;

function renderField({ label, type = "text" }: Field, question: Question, now: number): Html {
  const { entered, value = "", choices = [] } = question;
  const text = entered ?? value;
  const title = html`<label for="value">${label}${type === "time" && html` <small id="zone">(UTC)</small>`}</label>`;
  // The parser drops a line break directly after the tag.
  if (type === "lines")
    return html`${title}<textarea id="value" name="value" rows="10" spellcheck="false" autofocus>\n${text}</textarea>`;
  if (type === "time") {
    const first = new Date(Date.parse(value) || now).toISOString().slice(0, 19);
    const utc = entered === undefined && html` data-utc`;
    return html`${title}<input id="value" name="value" type="datetime-local" step="1" value="${entered ?? first}"${utc} required autofocus>`;
  }
  return html`${title}<input id="value" name="value" value="${text}" list="choices" autocomplete="off" required autofocus>
<datalist id="choices">${choices.map((choice) => html`<option value="${choice}"></option>`)}</datalist>`;
}

export function renderQuestion(visit: Visit, question: Question, back: Place): Html {
  const { action, targets, names, error } = question;
  const { label, field, explanation, asksFirst } = action;
  const shown = names.slice(0, namesMax).map((name) => html`<li>${shortened(name, 200)}</li>`);
  const more = names.length > namesMax && html`<li class="quiet">and ${names.length - namesMax} more</li>`;
  return html`<form method="post" action="${linkTo({ ...visit.place, done: "" })}" class="card question">
<h2 id="question">${label}${!field && "?"}</h2>
${names.length > 0 && html`<ul>${shown}${more}</ul>`}
${explanation !== undefined && html`<p>${explanation}</p>`}
${field && renderField(field, question, visit.now)}
${error !== undefined && html`<p class="bad" role="alert">${error}</p>`}
${formFields(visit)}${hidden("action", label)}${hidden("sure", "yes")}${back.panel === "" && hidden("from", "overview")}
${targets.map((target) => hidden("row", encodeTarget(target)))}
<div class="buttons"><a class="button" href="${linkTo(back)}" data-back${!field && html` autofocus`}>Back</a>
<button class="${asksFirst ? "danger" : "main"}">${action.button ?? label}</button></div></form>`;
}
