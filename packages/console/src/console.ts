import { type Clock, errorText, TimeoutError } from "@coterie/host";
import { type Access, type ConsoleRequest, cookieOf, formToken, isOwnForm } from "./access.ts";
import { type Answer, headers } from "./answer.ts";
import { type Html, html } from "./html.ts";
import type { Panel } from "./panel.ts";
import {
  type ListView,
  linkTo,
  type Problem,
  renderFrame,
  renderList,
  renderOverview,
  renderQuestion,
} from "./render.ts";
import { script, style } from "./style.ts";

/** One thing that a user has done here. */
interface Deed {
  readonly at: Date;
  readonly user: string;
  readonly what: string;
  readonly result: string;
}

const deedsMax = 1_000;
const rowsMax = 100;
const answerMs = 10_000;

/** Shows panels as web pages. `summary` returns the last line of the first page. */
export class Pages {
  readonly #title: string;
  readonly #panels: readonly Panel[];
  readonly #summary: () => string;
  readonly #clock: Clock;
  readonly #deeds: Deed[] = [];

  constructor(panels: readonly Panel[], summary: () => string, title: string, clock: Clock) {
    this.#clock = clock;
    this.#title = title;
    this.#summary = summary;
    this.#panels = [...panels, this.#history()];
  }

  /** What was done on this page, in this process since its start. */
  #history(): Panel {
    return {
      title: "Done here",
      columns: ["when", "who", "what", "result"],
      rows: async ({ after }) => {
        const from = Number(after || 0);
        const rows = this.#deeds.toReversed().slice(from, from + rowsMax);
        return {
          rows: rows.map(({ at, user, what, result }, i) => {
            return { id: String(from + i), cells: [at.toISOString(), user, what, result] };
          }),
          next: from + rowsMax < this.#deeds.length ? String(from + rowsMax) : undefined,
        };
      },
    };
  }

  /** Answers a request. Ends everything that takes too long. */
  async answer(request: ConsoleRequest, access: Access): Promise<Answer> {
    const late = new AbortController();
    const error = (): void => late.abort(new TimeoutError(`There was no answer within ${answerMs} ms.`));
    const cancel = this.#clock.wake(this.#clock.now() + answerMs, error);
    try {
      return await this.#answer(request, access, late.signal);
    } finally {
      cancel();
    }
  }

  async #answer(request: ConsoleRequest, access: Access, signal: AbortSignal): Promise<Answer> {
    const { query, method } = request;
    const asset = query.get("asset");
    if (asset === "style") return file("text/css", style);
    if (asset === "script") return file("text/javascript", script);
    if (access === undefined)
      return this.#page(
        403,
        undefined,
        html`<h2>No access</h2><p>Your login does not allow you to see this page. Without a login, it can only be opened on the machine itself.</p>`,
      );
    const { user, may } = typeof access === "string" ? { user: "", may: access } : access;
    const name = query.get("panel");
    const panel = this.#panels.find(({ title }) => title === name);
    if (name !== null && panel === undefined)
      return this.#page(404, undefined, html`<h2>There is no page ${name}</h2>`);
    if (panel === undefined) return this.#page(200, undefined, await this.#overview(signal));
    const { token, isNew } = formToken(request);
    const cookie = isNew ? { "set-cookie": cookieOf(token) } : {};
    const view = { panel, token: may === "write" ? token : undefined };
    if (method !== "POST") return this.#list(request, { ...view, notice: undefined }, signal, cookie);
    const form = new URLSearchParams(await request.body());
    if (may !== "write" || !isOwnForm(request, form.get("token")))
      return this.#page(
        403,
        panel,
        html`<h2>Not allowed</h2><p>Nothing was changed. Open the page again, and check that you may make changes.</p>`,
      );
    const ids = form.getAll("id");
    const action = panel.actions?.find(({ label }) => label === form.get("action"));
    const here = linkTo({
      panel: panel.title,
      search: query.get("search") ?? "",
      after: query.get("after") ?? "",
    });
    if (action?.asksFirst && ids.length > 0 && form.get("sure") !== "yes")
      return this.#page(200, panel, renderQuestion(panel, action, ids, token, here));
    const notice = await this.#act(action, ids, user, signal);
    return this.#list(request, { ...view, notice }, signal, cookie);
  }

  async #act(
    action: NonNullable<Panel["actions"]>[number] | undefined,
    ids: readonly string[],
    user: string,
    signal: AbortSignal,
  ): Promise<NonNullable<ListView["notice"]>> {
    if (action === undefined) return { text: "There is no such action.", isBad: true };
    if (ids.length === 0)
      return { text: `Select what you want to ${action.label.toLowerCase()}.`, isBad: true };
    const [result, isBad] = await action.run(ids, signal).then(
      (text) => [text, false] as const,
      (error: unknown) => [errorText(error), true] as const,
    );
    const what = `${action.label}: ${ids.slice(0, 5).join(", ")}${ids.length > 5 ? ` and ${ids.length - 5} more` : ""}`;
    this.#deeds.push({ at: new Date(this.#clock.wall()), user, what, result });
    if (this.#deeds.length > deedsMax) this.#deeds.shift();
    return { text: result, isBad };
  }

  async #list(
    { query }: ConsoleRequest,
    view: Pick<ListView, "panel" | "token" | "notice">,
    signal: AbortSignal,
    cookie: Readonly<Record<string, string>>,
  ): Promise<Answer> {
    const [search, after] = [query.get("search") ?? "", query.get("after") ?? ""];
    try {
      const page = await view.panel.rows({ search, after, limit: rowsMax, signal });
      return this.#page(200, view.panel, renderList({ ...view, page, search, after }), cookie);
    } catch (error) {
      const content = html`<h2>${view.panel.title}</h2><p class="notice bad">${errorText(error)}</p>`;
      return this.#page(503, view.panel, content);
    }
  }

  async #overview(signal: AbortSignal): Promise<Html> {
    const reports = this.#panels.map(async (panel): Promise<readonly Problem[]> => {
      const texts =
        (await panel.problems?.(signal).catch((error) => [`${panel.title}: ${errorText(error)}`])) ?? [];
      return texts.map((text) => ({ panel, text }));
    });
    return renderOverview(this.#summary(), (await Promise.all(reports)).flat());
  }

  #page(
    status: number,
    panel: Panel | undefined,
    content: Html,
    more: Readonly<Record<string, string>> = {},
  ): Answer {
    const { text } = renderFrame({ title: this.#title, panels: this.#panels, panel, content });
    return { status, body: text, headers: { ...headers, ...more } };
  }
}

const file = (type: string, body: string): Answer => ({
  status: 200,
  body,
  headers: {
    "content-type": `${type}; charset=utf-8`,
    "cache-control": "max-age=60",
    "x-content-type-options": "nosniff",
  },
});
