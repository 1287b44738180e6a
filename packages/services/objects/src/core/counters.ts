/** What a node counts. `metrics()` shows each counter with the prefix `objects_`. */
export class Counters {
  calls = 0;
  retries = 0;
  calls_given_up = 0;
  commits = 0;
  conflicts = 0;
  works = 0;
  work_failures = 0;
  works_interrupted = 0;
  alarms = 0;
  alarm_failures = 0;
  runs_completed = 0;
  runs_failed = 0;
  runs_blocked = 0;
  step_failures = 0;
  steps_lost = 0;
  delivery_failures = 0;
}
