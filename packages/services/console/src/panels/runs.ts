import type { Inspector } from "@coterie/cluster";
import type { ConsoleCluster } from "../console-cluster.ts";
import { clockText, counted, numberText, shortened, spanText } from "../format.ts";
import type { Cell, Filter, Link, Page, Panel, Row, RowsQuery } from "../panel.ts";
import {
  type Answer,
  addressAt,
  countMax,
  idOf,
  inspectorOf,
  mayHaveObjects,
  nameText,
  pageNumber,
  type RunRow,
  runLink,
  runsLink,
  runsTitle,
  typeAt,
  typeId,
  typeText,
} from "./inspection.ts";
import {
  actionsOfRuns,
  actOnAll,
  emptyTally,
  retryRefusal,
  runActions,
  runNameOf,
  tallyText,
} from "./run-actions.ts";
import { canRetry, isUnfinished, runPage, statusCell } from "./run-page.ts";
import { warningOf } from "./services.ts";

type Query = Parameters<Inspector["runs"]>[0];
type Scan = Omit<Answer<"runs">, "runs">;

const statuses = ["running", "blocked", "failed", "completed", "cancelled"] as const;
const runsMax = 50;
const noRuns = "There are no runs. A run appears here when a program starts a workflow.";

function workflowFilter(cluster: ConsoleCluster): Filter {
  return {
    name: "workflow",
    label: "Workflow",
    async choices(signal) {
      const types = (await cluster.inspector?.types({ signal })) ?? [];
      return types.flatMap((one) => (one.isWorkflow ? { value: typeId(one), text: typeText(one) } : []));
    },
  };
}

/** Undefined if no run can match the filters. */
function queryOf({ search, after, limit, filters = {} }: RowsQuery): Query | undefined {
  const { workflow, status, tag, since, until, error } = filters;
  const type = workflow === undefined ? {} : typeAt(workflow);
  const wanted = statuses.filter((one) => one === (status ?? one));
  const timeOf = (text: string | undefined): number | undefined =>
    text === undefined ? undefined : Math.max(0, Date.parse(text) || 0);
  if (type === undefined || wanted.length === 0) return undefined;
  // A group of errors has only failed and blocked runs.
  const ofGroup = error === undefined ? undefined : (["blocked", "failed"] as const);
  return {
    ...{ ...type, tag, error, after, since: timeOf(since), until: timeOf(until) },
    statuses: status === undefined ? ofGroup : wanted,
    search: search.trim() || undefined,
    limit: Math.min(limit, runsMax),
  };
}

function scanWarning(cluster: ConsoleCluster, { unindexed, unreadable }: Scan): string | undefined {
  const texts = [
    warningOf(cluster, "store"),
    unindexed.length > 0 &&
      `Runs of ${unindexed.join(", ")} may be missing until a worker has indexed them. A search finds them by their whole id.`,
    unreadable > 0 &&
      `${counted(unreadable, "run is", "runs are")} left out, because this node cannot read the format. Update it.`,
  ];
  return texts.filter(Boolean).join(" ") || undefined;
}

const reachText = ({ scanned, reachedAt = Number.NaN }: Scan): string =>
  `${counted(scanned, "run")}, back to those that started at ${clockText(reachedAt)}`;

function rowOf(run: RunRow, now: number): Row {
  const { startedAt, endedAt, error, waitingFor, tags, parent } = run;
  const about: Cell =
    error === undefined
      ? { text: waitingFor.map((step) => step.replace(/^task /, "job ")).join(", "), tone: "quiet" }
      : { text: error, tone: run.status === "cancelled" ? "quiet" : "bad" };
  return {
    id: idOf(run),
    revision: startedAt,
    cells: [
      // The id of a child is a hash.
      parent
        ? { text: shortened(run.name, 8), note: [`child of ${nameText(parent)}`, ...tags].join(", ") }
        : { text: nameText(run), note: tags.join(", ") || undefined },
      typeText(run),
      statusCell(run),
      { at: startedAt },
      spanText(Math.max(0, (endedAt ?? now) - startedAt)),
      about,
    ],
    actions: [
      ...(canRetry(run) ? [runActions.retry] : []),
      ...(isUnfinished(run) ? [runActions.cancel] : []),
    ],
  };
}

function runsPanel(cluster: ConsoleCluster): Panel {
  const { clock } = cluster.host;
  return {
    title: runsTitle,
    tab: "All runs",
    columns: ["run", "workflow", "status", "started", "duration", "error or open steps"],
    search: "Id, or text of the input or error",
    filters: [
      workflowFilter(cluster),
      { name: "status", label: "Status", choices: statuses },
      { name: "tag", label: "Tag" },
      { name: "since", label: "Started after", type: "time" },
      { name: "until", label: "Started before", type: "time" },
    ],
    async rows(given): Promise<Page> {
      const query = queryOf(given);
      if (query === undefined || !mayHaveObjects(cluster)) return { rows: [], empty: noRuns };
      const { runs, ...scan } = await inspectorOf(cluster).runs(query, { signal: given.signal });
      const isPartial = scan.next !== undefined && runs.length < query.limit;
      const texts = [
        query.error !== undefined && "These runs have the same error.",
        isPartial && `This page has looked through ${reachText(scan)}.`,
      ];
      return {
        ...{ rows: runs.map((run) => rowOf(run, clock.wall())), next: scan.next, isPartial, empty: noRuns },
        summary: texts.filter(Boolean).join(" "),
        warning: scanWarning(cluster, scan),
      };
    },
    async detail(id, { filters, signal }) {
      const [address, before] = [addressAt(id), pageNumber(filters.before)];
      const run = address && (await inspectorOf(cluster).run({ ...address, before }, { signal }));
      const page = run && runPage(run, before === undefined, clock.wall());
      return page && { ...page, warning: warningOf(cluster, "store") ?? page.warning };
    },
    nameOf: runNameOf,
    actions: actionsOfRuns(cluster),
    async figures(signal) {
      if (!mayHaveObjects(cluster)) return [];
      const workflows = (await inspectorOf(cluster).health({ signal })).filter(
        ({ isWorkflow }) => isWorkflow,
      );
      if (workflows.length === 0) return [];
      const value = workflows.reduce((sum, { failed }) => sum + failed, 0);
      const label = workflows.some(({ failed }) => failed >= countMax)
        ? "Failed runs, at least"
        : "Failed runs";
      const link = { panel: runsTitle, filters: { status: "failed" } };
      return [{ label, value, tone: value > 0 ? "bad" : undefined, link }];
    },
  };
}

function errorsPanel(cluster: ConsoleCluster): Panel {
  const empty = "No run has failed or is blocked.";
  return {
    title: "Errors of runs",
    section: runsTitle,
    tab: "Errors",
    columns: ["error", "workflow", "runs", "newest run", "started"],
    filters: [workflowFilter(cluster)],
    async rows({ after, limit, signal, filters = {} }): Promise<Page> {
      const type = filters.workflow === undefined ? {} : typeAt(filters.workflow);
      if (type === undefined || !mayHaveObjects(cluster)) return { rows: [], empty };
      const { groups, ...scan } = await inspectorOf(cluster).errors({ ...type, after, limit }, { signal });
      const rows = groups.map(({ key, count, newest }): Row => {
        const link = runsLink(newest, { error: key });
        return {
          id: `${typeId(newest)}/${key}`,
          cells: [
            { text: newest.error ?? "", tone: "bad", link },
            typeText(newest),
            { text: count, link },
            { text: nameText(newest), link: runLink(newest) },
            { at: newest.startedAt },
          ],
        };
      });
      const isPartial = scan.next !== undefined;
      const reach = isPartial || after !== "" ? ` This page counts ${reachText(scan)}.` : "";
      const summary = `Errors that differ only in numbers and ids count as equal.${reach}`;
      return { rows, next: scan.next, isPartial, empty, summary, warning: scanWarning(cluster, scan) };
    },
    nameOf: (id) => `runs of ${id.replace("/", " with the error ")}`,
    actions: [
      {
        label: "Retry all runs with this error",
        button: "Retry all",
        on: "row",
        asksFirst: true,
        explanation: "Each run continues at its failed step. This includes the runs that later pages count.",
        async run([id], signal) {
          const [group, inspector, tally] = [addressAt(id!), inspectorOf(cluster), emptyTally()];
          if (!group?.name) throw new Error("There is no such error.");
          const { prefix, type, name: error } = group;
          const query = { prefix, type, error, statuses: ["blocked", "failed"], limit: runsMax } as const;
          // A run keeps its place in the list, so one that fails again at once is not retried twice.
          for (let after: string | undefined = ""; after !== undefined;) {
            const { runs, next }: Answer<"runs"> = await inspector.runs({ ...query, after }, { signal });
            await actOnAll(cluster, runs, { action: "retry" }, signal, tally);
            after = tally.done === 0 && tally.failed > 0 ? undefined : next;
          }
          return tallyText(tally, "retried", retryRefusal);
        },
      },
    ],
  };
}

function workflowsPanel(cluster: ConsoleCluster): Panel {
  const countCell = (count: number, link: Link): Cell =>
    count === 0 ? 0 : { text: count < countMax ? count : `${numberText(count)} or more`, tone: "bad", link };
  return {
    title: "Workflows",
    section: runsTitle,
    columns: ["workflow", "workers", "failed runs", "blocked runs"],
    async rows({ signal, pageOf }) {
      const types = mayHaveObjects(cluster) ? await inspectorOf(cluster).health({ signal }) : [];
      const workflows = types.filter(({ isWorkflow }) => isWorkflow);
      const page = pageOf(workflows, typeId, (type) => ({
        id: typeId(type),
        cells: [
          { text: typeText(type), link: runsLink(type) },
          { text: type.workers, tone: type.workers === 0 ? "warn" : undefined },
          countCell(type.failed, runsLink(type, { status: "failed" })),
          countCell(type.blocked, runsLink(type, { status: "blocked" })),
        ],
      }));
      return { ...page, empty: "No process has defined or started a workflow." };
    },
  };
}

export const runsPanels = (cluster: ConsoleCluster): Panel[] => [
  runsPanel(cluster),
  errorsPanel(cluster),
  workflowsPanel(cluster),
];
