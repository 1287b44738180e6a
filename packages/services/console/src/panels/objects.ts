import type { ConsoleCluster } from "../console-cluster.ts";
import type { Detail } from "../detail.ts";
import { counted } from "../format.ts";
import type { Cell, Link, Panel } from "../panel.ts";
import {
  type Answer,
  addressAt,
  idOf,
  inspectorOf,
  mayHaveObjects,
  nameText,
  pageNumber,
  type TypeAddress,
  typeAt,
  typeId,
  typeText,
  workerCell,
} from "./inspection.ts";
import { warningOf } from "./services.ts";

type ObjectRow = Answer<"objects">["objects"][number];

const typesTitle = "Objects";
const listTitle = "Objects of a type";

export const objectsLink = (type: TypeAddress): Link => ({ panel: listTitle, within: typeId(type) });

function alarmCell({ alarm, alarmFailures, isAlarmParked }: ObjectRow): Cell | undefined {
  if (isAlarmParked) return { text: "parked", as: "badge", tone: "bad" };
  if (alarmFailures > 0)
    return { text: `failed ${counted(alarmFailures, "time")}`, as: "badge", tone: "bad" };
  return alarm === undefined ? undefined : { at: alarm };
}

function objectPage(object: Answer<"object">, isLatest: boolean): Detail {
  const { latestItems, before, alarmRetryAt, items } = object;
  const page = { ...objectsLink(object), item: idOf(object) };
  const links = [
    ...(before === undefined
      ? []
      : [{ text: "Earlier items", link: { ...page, filters: { before: `${before}` } } }]),
    ...(isLatest ? [] : [{ text: "Latest items", link: page }]),
  ];
  return {
    title: nameText(object),
    warning: object.isAlarmParked
      ? "The alarm no longer runs, because processes have failed while they ran it. Correct onAlarm, then set the alarm again."
      : object.worker === undefined
        ? `No running process defines ${object.type} with version ${object.version} or higher. Calls and alarms wait until you start one.`
        : undefined,
    links: [
      { text: typesTitle, link: { panel: typesTitle } },
      { text: typeText(object), link: objectsLink(object) },
    ],
    facts: [
      { label: "Type", value: { text: typeText(object), note: `version ${object.version}` } },
      { label: "Runs on", value: workerCell(object.worker) },
      { label: "Alarm", value: alarmCell(object) ?? { text: "none", tone: "quiet" } },
      {
        label: "Next attempt of the alarm",
        value: alarmRetryAt === undefined ? undefined : { at: alarmRetryAt },
      },
      { label: "Size of the state", value: { bytes: object.bytes } },
    ],
    sections: [
      { title: "State", text: object.state },
      {
        title: "Items",
        summary: items === 0 ? "The object has no items." : `${counted(items, "item")}, the newest first.`,
        text: latestItems.map(({ number, value }) => `#${number} ${value}`).join("\n") || undefined,
        links: links.length > 0 ? links : undefined,
      },
    ],
  };
}

export function objectsPanels(cluster: ConsoleCluster): Panel[] {
  const types: Panel = {
    title: typesTitle,
    columns: ["type", "workers"],
    async rows({ signal, pageOf }) {
      const all = mayHaveObjects(cluster) ? await inspectorOf(cluster).types({ signal }) : [];
      const plain = all.filter(({ isWorkflow }) => !isWorkflow);
      const page = pageOf(plain, typeId, (type) => ({
        id: typeId(type),
        cells: [
          { text: typeText(type), link: objectsLink(type) },
          { text: type.workers, tone: type.workers === 0 ? "warn" : undefined },
        ],
      }));
      return { ...page, empty: "There are no durable objects. Workflows are listed under Runs." };
    },
  };
  const list: Panel = {
    title: listTitle,
    section: typesTitle,
    isHidden: true,
    columns: ["object", "runs on", "alarm", "items", "size", "state"],
    search: "Beginning of the name",
    async rows({ within, search, after, limit, signal }) {
      const type = typeAt(within);
      const empty = "There are no objects of this type.";
      if (type === undefined || !mayHaveObjects(cluster)) return { rows: [], empty };
      const { objects, next } = await inspectorOf(cluster).objects(
        { ...type, search, after, limit },
        { signal },
      );
      const rows = objects.map((object) => {
        const { state, items, bytes, alarmFailures, isAlarmParked } = object;
        const preview: Cell =
          state === undefined ? { text: "unknown format", tone: "bad" } : { text: state, as: "code" };
        return {
          id: idOf(object),
          cells: [
            nameText(object),
            workerCell(object.worker),
            alarmCell(object) ?? "",
            { text: items },
            { bytes },
            preview,
          ],
          isProblem: isAlarmParked || alarmFailures > 0,
        };
      });
      const links = [{ text: "All types", link: { panel: typesTitle } }];
      return {
        rows,
        next,
        isPartial: rows.length < limit,
        links,
        empty,
        warning: warningOf(cluster, "store"),
      };
    },
    async detail(id, { filters, signal }) {
      const [address, before] = [addressAt(id), pageNumber(filters.before)];
      const object = address && (await inspectorOf(cluster).object({ ...address, before }, { signal }));
      const page = object && objectPage(object, before === undefined);
      return page && { ...page, warning: warningOf(cluster, "store") ?? page.warning };
    },
  };
  return [types, list];
}
