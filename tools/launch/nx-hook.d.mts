/** Puts pnpm on the search path of nx's tasks, if it is missing there. */
export function preTasksExecution(): Promise<void>;
