import { isInternal } from "../../../tools/launch/projects.mjs";

/** Entry points that are separate only so that a bundle can leave out the rest. Their packages' pages describe them. */
const separateModules = /^@coterie\/(node-kit\/.+|storage\/errors|cluster\/thread)$/;

/** Whether the API reference leaves out an entry point. */
export const isPlumbing = (entry: string): boolean => isInternal(entry) || separateModules.test(entry);
