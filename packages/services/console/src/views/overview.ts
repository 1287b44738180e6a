import { mayUse } from "../access.ts";
import { type Decision, historyTitle } from "../actions/action-log.ts";
import { linkTo } from "../address.ts";
import { counted, numberText, shortened } from "../format.ts";
import { type Html, html } from "../html.ts";
import type { Figure, Panel, Problem } from "../panel.ts";
import { noAnswer } from "./cells.ts";
import { renderButton } from "./list.ts";
import { renderPicture } from "./picture.ts";
import { formFields, hidden, type Visit } from "./visit.ts";

/** What one panel has reported for the first page. */
export interface Reported {
  readonly panel: Panel;
  readonly problems: readonly Problem[];
  readonly figures: readonly Figure[];
}

/** A problem of the cluster, and the title of the panel that has its action. */
export interface PlacedProblem extends Problem {
  readonly panel: string;
}

const problemsMax = 20;
const decisionsMax = 3;
const recentMs = 3_600_000;

function renderProblem(visit: Visit, panel: Panel, problem: Problem): Html {
  const { text, link = { panel: panel.title }, action: offer, isMinor } = problem;
  const action = panel.actions?.find(({ label }) => label === offer?.label && mayUse(visit.rights, label));
  const targets = offer?.ids.map((id) => [id] as const) ?? [];
  const form =
    action &&
    html`<form method="post" action="${linkTo({ panel: panel.title })}">${formFields(visit)}${hidden("from", "overview")}${renderButton(action, targets)}</form>`;
  // The numbers in the text change while the problem stays the same.
  const key = JSON.stringify([link, offer, text.replaceAll(/[\d,]+ /g, "")]);
  return html`<li data-key="${key}"${isMinor && html` class="minor"`}><a href="${linkTo(link)}">${shortened(text, 800)}</a><div class="acts">${form}</div></li>`;
}

function renderFigure(
  panel: Panel,
  { label, value, tone, link = { panel: panel.title }, isTotal }: Figure,
): Html {
  const data = html`data-key="${panel.title} ${label}" data-value="${value ?? ""}"${isTotal && html` data-total`}`;
  return html`<a class="card figure ${tone}" href="${linkTo(link)}" ${data}><span>${label}</span>
<strong>${value === null ? noAnswer : numberText(value)}</strong><span class="trend" aria-hidden="true" data-still></span></a>`;
}

/** What the cluster has just done by itself, such as a repair. */
function renderDecisions({ now }: Visit, decisions: readonly Decision[]): Html {
  const lines = decisions
    .filter(({ at, isProblem }) => !isProblem && now - at < recentMs)
    .slice(-decisionsMax)
    .reverse()
    .map(
      ({ text }) =>
        html`<p class="quiet"><a href="${linkTo({ panel: historyTitle })}">In the last hour</a>: ${shortened(text, 400)}</p>`,
    );
  return html`<div>${lines}</div>`;
}

export function renderOverview(
  visit: Visit,
  summary: string,
  reports: readonly Reported[],
  decisions: readonly Decision[],
): Html {
  const problems = reports
    .flatMap(({ panel, problems }) => problems.map((problem) => ({ panel, problem })))
    .sort((a, b) => Number(a.problem.isMinor ?? false) - Number(b.problem.isMinor ?? false));
  const [tone, heading] =
    problems.length === 0
      ? ["good", "All is well"]
      : [
          problems[0]!.problem.isMinor ? "warn" : "bad",
          `${counted(problems.length, "thing needs", "things need")} attention`,
        ];
  const list = problems
    .slice(0, problemsMax)
    .map(({ panel, problem }) => renderProblem(visit, panel, problem));
  const more =
    problems.length > problemsMax && html`<p class="quiet">And ${problems.length - problemsMax} more.</p>`;
  const figures = reports.flatMap(({ panel, figures }) =>
    figures.map((figure) => renderFigure(panel, figure)),
  );
  const drawn = reports.find(({ panel }) => panel.picture !== undefined)?.panel;
  const picture =
    drawn &&
    html`<a class="picture" href="${linkTo({ panel: drawn.title })}">${renderPicture(drawn.picture!())}</a>`;
  return html`<section class="card health" data-live><div><h2 class="${tone}">${heading}</h2><p class="about">${summary}</p>
<ul class="problems" data-hold data-rows>${list}</ul>${more}${renderDecisions(visit, decisions)}</div>${picture}</section>
<div class="figures">${figures}</div>`;
}
