import { isInternal } from "../../../tools/launch/projects.mjs";

/** Entry points that only connect our packages, but are older than `/internal`. They keep working. Do not add new ones. */
const older = [
  /^node-kit\//,
  /^(coordination|objects|queue|store|tasks)\/remote$/,
  /^cluster\/(client|thread)$/,
  /^raft\/(leader|testing|types)$/,
  /^(console\/api|etcd\/run|host\/clusters|storage\/errors|store\/face|transport\/link)$/,
];

/** Whether the API reference leaves out an entry point, such as `@coterie/store/face`. */
export const isPlumbing = (entry: string): boolean =>
  isInternal(entry) || older.some((pattern) => pattern.test(entry.replace("@coterie/", "")));
