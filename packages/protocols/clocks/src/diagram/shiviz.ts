import { historyOf, type LoggedEvent } from "./history.ts";

/** The regular expression for parsing the log. ShiViz reads it from the log's first line. */
const expression = "(?<host>\\S*) (?<clock>{.*})\\n(?<event>.*)";

/**
 * Converts a log to a file for ShiViz (Beschastnikh et al., "Visualizing Distributed System Executions", 2020). Spaces in
 * process names become `%20`, and line breaks in labels become spaces. Throws the same errors as `spaceTimeDiagram`.
 */
export function toShiViz(log: readonly LoggedEvent[]): string {
  const { events } = historyOf(log);
  const lines = events.flatMap(({ process, clock, label }) => {
    const entries = [...clock].map(({ id, counter }) => `${JSON.stringify(nameOf(id))}:${counter}`);
    return [`${nameOf(process)} {${entries.join(",")}}`, label.replace(/\s+/g, " ")];
  });
  return [expression, "", ...lines, ""].join("\n");
}

/** Encodes a process name without spaces. Different names stay different. */
function nameOf(process: string): string {
  return process.replace(/[%\s]/g, (character) => encodeURIComponent(character));
}
