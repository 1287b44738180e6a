// Jobs in clients, and the parts of a node that serve them.

export { nodeTasks } from "./node-tasks.ts";
export { type RemoteTasksParts, remoteTasks } from "./remote/remote-tasks.ts";
export { tasksMethods } from "./remote/tasks-methods.ts";
export { Scheduler } from "./schedules/scheduler.ts";
