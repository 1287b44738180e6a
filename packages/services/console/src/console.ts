import { randomBytes } from "node:crypto";
import { errorText, withTimeLimit } from "@coterie/node-kit";
import { FOREIGN_ORIGIN } from "@coterie/node-kit/web-server";
import type { Clock } from "@coterie/ports";
import {
  type Access,
  type ConsoleRequest,
  cookieOf,
  formToken,
  hasToken,
  isFromOwnPage,
  mayUse,
  rightsOf,
} from "./access.ts";
import { ActionLog, type Decision, historyTitle } from "./actions/action-log.ts";
import { carryOut } from "./actions/carry-out.ts";
import { orderOf } from "./actions/forms.ts";
import { linkTo, placeOf, withTimes } from "./address.ts";
import { assetNamed } from "./assets/index.ts";
import { renderHelp } from "./documentation.ts";
import type { Html } from "./html.ts";
import { type Answer, headers } from "./http/answer.ts";
import type { ConsoleOptions } from "./options.ts";
import { pagerFor } from "./paging.ts";
import type { Figure, Page, Panel } from "./panel.ts";
import { historyPanel } from "./panels/history.ts";
import { renderDetail } from "./views/detail.ts";
import type { ShownFilter } from "./views/filters.ts";
import { type Notice, renderFrame, renderMessage, renderNotice, sectionOf } from "./views/frame.ts";
import { renderList, type Tab } from "./views/list.ts";
import { type PlacedProblem, type Reported, renderOverview } from "./views/overview.ts";
import { renderQuestion } from "./views/question.ts";
import type { Visit } from "./views/visit.ts";

/** What the pages show. */
export interface Subject {
  readonly clock: Clock;
  readonly panels: readonly Panel[];
  /** Returns the sentence under the heading of the first page. */
  readonly summary: () => string;
  readonly problems?: (signal: AbortSignal) => Promise<readonly PlacedProblem[]>;
  readonly decisions: () => readonly Decision[];
}

const rowsMax = 100;
const rowsMs = 8_000;
/** The time for numbers and problems. One silent panel must not hold up a page that shows many. */
const glanceMs = 2_000;

/** Shows panels as web pages. */
export class Pages {
  readonly #title: string;
  readonly #subject: Subject;
  readonly #panels: readonly Panel[];
  readonly #log: ActionLog;

  constructor(subject: Subject, { title = "Coterie", panels = [], onAction }: ConsoleOptions) {
    this.#title = title;
    this.#subject = subject;
    this.#log = new ActionLog(subject.clock, onAction);
    const all = [...subject.panels, ...panels];
    if (!all.some((panel) => panel.title === historyTitle))
      all.push(historyPanel(this.#log, subject.decisions));
    // A panel of the program replaces a panel of the cluster with the same title.
    this.#panels = [...new Map(all.map((panel) => [panel.title, panel])).values()];
  }

  async answer(request: ConsoleRequest, access: Access): Promise<Answer> {
    const asset = assetNamed(request.query.get("asset"));
    if (asset !== undefined) return asset;
    const rights = rightsOf(access);
    if (rights === undefined) {
      const text = "You are not logged in, or your login does not allow you to see this page.";
      const frame = renderFrame({ title: this.#title, content: renderMessage("No access", text) });
      return { status: 403, body: frame.text, headers };
    }
    const { token, isNew } = formToken(request);
    const visit: Visit = {
      place: placeOf(request.query),
      rights,
      token,
      once: randomBytes(12).toString("base64url"),
      now: this.#subject.clock.wall(),
    };
    const answer = await this.#route(request, visit);
    return isNew ? { ...answer, headers: { ...answer.headers, "set-cookie": cookieOf(token) } } : answer;
  }

  async #route(request: ConsoleRequest, visit: Visit): Promise<Answer> {
    const name = visit.place.panel;
    if (name === "" && request.query.has("help")) return this.#page(200, visit, undefined, renderHelp());
    if (name === "") return this.#page(200, visit, undefined, await this.#overview(visit));
    const panel = this.#panels.find(({ title }) => title === name);
    if (panel === undefined)
      return this.#page(404, visit, undefined, renderMessage("Not found", `There is no page ${name}.`));
    if (request.method === "POST") return this.#act(request, visit, panel);
    return visit.place.item === "" ? this.#list(visit, panel) : this.#detail(visit, panel);
  }

  async #act(request: ConsoleRequest, visit: Visit, panel: Panel): Promise<Answer> {
    // The script shows the result in the page that is open. Other callers get a whole page.
    const isScript = request.header("x-console-script") !== undefined;
    const reply = (status: number, content: Html): Answer =>
      isScript ? { status, body: content.text, headers } : this.#page(status, visit, panel, content);
    if (!isFromOwnPage(request))
      return reply(
        403,
        renderNotice({ state: "failed", result: `Nothing was changed. ${FOREIGN_ORIGIN.message}` }),
      );
    if (request.header("x-console-script") === "1") {
      const result = "Nothing was changed, because this page is from Coterie 1.x. Reload the page.";
      return reply(400, renderNotice({ state: "failed", result }));
    }
    const form = new URLSearchParams(await request.body());
    const order = orderOf(form, panel);
    if (!hasToken(request, form.get("token")) || !mayUse(visit.rights, order.action?.label ?? "")) {
      const result =
        "Not allowed, so nothing was changed. Open the page again, and check that you may make changes.";
      return reply(403, renderNotice({ state: "failed", result }));
    }
    const outcome = await carryOut({ panel, order, visit, log: this.#log, clock: this.#subject.clock });
    const isFromOverview = form.get("from") === "overview";
    const back = isFromOverview ? { panel: "" } : { ...visit.place, done: "" };
    if ("question" in outcome) return reply(200, renderQuestion(visit, outcome.question, back));
    if ("refusal" in outcome) return reply(400, renderNotice({ state: "failed", result: outcome.refusal }));
    if (isScript) return reply(200, renderNotice(outcome.record));
    // After a redirect, a reload only repeats the reading.
    return {
      status: 303,
      body: "",
      headers: { ...headers, location: linkTo({ ...back, done: outcome.id }) },
    };
  }

  async #list(visit: Visit, panel: Panel): Promise<Answer> {
    const { search, after, within } = visit.place;
    let { place } = visit;
    const reading = withTimeLimit(this.#subject.clock, rowsMs, async (signal): Promise<Page> => {
      place = withTimes(place, panel);
      const query = { search, after, limit: rowsMax, signal };
      return panel.rows({ ...query, within, filters: place.filters, pageOf: pagerFor(query) });
    });
    const [page, tabs, filters] = await Promise.all([
      reading.catch(errorText),
      this.#tabs(panel, within),
      this.#filters(panel),
    ]);
    const status = typeof page === "string" ? 503 : 200;
    return this.#page(status, visit, panel, renderList({ ...visit, place }, { panel, page, tabs, filters }));
  }

  async #detail(visit: Visit, panel: Panel): Promise<Answer> {
    const { item, within, filters } = visit.place;
    const detail = await withTimeLimit(this.#subject.clock, rowsMs, async (signal) =>
      panel.detail?.(item, { within, filters, signal }),
    ).catch(errorText);
    const status = detail === undefined ? 404 : typeof detail === "string" ? 503 : 200;
    return this.#page(status, visit, panel, renderDetail(visit, panel, detail));
  }

  #filters({ filters = [] }: Panel): Promise<readonly ShownFilter[]> {
    const shown = filters.map(async ({ choices, ...filter }) => ({
      ...filter,
      // Without an answer, the user can still type a value.
      choices: typeof choices === "function" ? await this.#glance(choices).catch(() => undefined) : choices,
    }));
    return Promise.all(shown);
  }

  async #tabs(open: Panel, within: string): Promise<readonly Tab[]> {
    const panels = this.#panels.filter((panel) => sectionOf(panel) === sectionOf(open) && !panel.isHidden);
    if (panels.length < 2 || open.isHidden) return [];
    const tabs = panels.map(async (panel) => {
      const count = await this.#glance(async (signal) => panel.count?.(signal, within)).catch(() => null);
      return { panel, count };
    });
    return Promise.all(tabs);
  }

  #glance<Result>(work: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    return withTimeLimit(this.#subject.clock, glanceMs, work);
  }

  async #overview(visit: Visit): Promise<Html> {
    const reports = this.#panels.map(async (panel): Promise<Reported> => {
      if (!(panel.problems || panel.figures)) return { panel, problems: [], figures: [] };
      const [problems, figures] = await Promise.all([
        this.#glance(async (signal) => panel.problems?.(signal)).catch((error: unknown) => [
          `${panel.title}: no answer. ${errorText(error)}`,
        ]),
        this.#glance(async (signal) => panel.figures?.(signal)).catch((): Figure[] => [
          { label: panel.title, value: null },
        ]),
      ]);
      const all = (problems ?? []).map((one) => (typeof one === "string" ? { text: one } : one));
      return { panel, problems: all, figures: figures ?? [] };
    });
    const listed = await this.#glance(async (signal) => (await this.#subject.problems?.(signal)) ?? []).catch(
      (error: unknown) => [{ panel: "Members", text: `Members: no answer. ${errorText(error)}` }],
    );
    const ofCluster = listed.map((problem): Reported => {
      const panel = this.#panels.find(({ title }) => title === problem.panel)!;
      return { panel, problems: [problem], figures: [] };
    });
    return renderOverview(
      visit,
      this.#subject.summary(),
      [...ofCluster, ...(await Promise.all(reports))],
      this.#subject.decisions(),
    );
  }

  #page(status: number, { place, rights }: Visit, panel: Panel | undefined, content: Html): Answer {
    const notice: Notice | undefined = this.#log.get(place.done);
    const frame = renderFrame({ title: this.#title, panels: this.#panels, panel, rights, notice, content });
    return { status, body: frame.text, headers };
  }
}
