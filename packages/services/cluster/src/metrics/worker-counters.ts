/** The counters that clients have too. Both roles must give Prometheus the same names. */
export const workerCounters: Readonly<Record<string, string>> = {
  objects_calls: "Calls made on this node.",
  objects_retries: "Number of times a call was retried.",
  objects_commits:
    "Store transactions that saved changes to objects. One transaction can cover several calls.",
  objects_conflicts: "Commits that failed because the stored object had changed in the meantime.",
  objects_works: "Background jobs started by objects.",
  objects_work_failures: "Background jobs of objects that have failed.",
  objects_works_interrupted:
    "Objects whose work was aborted because it did not end before the object had to move.",
  objects_calls_given_up: "Calls that were given up because three nodes failed while they had the call.",
  objects_runs_completed: "Workflow runs that have completed on this node.",
  objects_runs_failed: "Workflow runs that have failed on this node.",
  objects_runs_blocked: "Number of times a workflow run was blocked or parked on this node.",
  objects_step_failures: "Attempts of workflow steps that have thrown an error or timed out.",
  objects_steps_lost: "Attempts of workflow steps that were lost with their node.",
  objects_delivery_failures:
    "Messages from a run to its parent, child or job that have failed and are sent again.",
  objects_alarms: "Alarms that have run.",
  objects_alarm_failures: "Alarms that have failed.",
  outbox_polls: "Number of times the relay looked for rows to deliver.",
  outbox_delivered: "Rows delivered to their queue.",
  outbox_postponed: "Deliveries that were put off until a later attempt.",
  outbox_failed: "Rows that the relay has given up on.",
  outbox_possible_duplicates: "Rows delivered too late for the queue to recognize a duplicate.",
  outbox_database_errors: "Attempts that failed because of a database error.",
};
