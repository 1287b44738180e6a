const name = "[a-zA-Z_:][\\w:]*";
const label = String.raw`[a-zA-Z_]\w*="(?:[^"\\]|\\[\\"n])*"`;
const number = String.raw`[+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?|[+-]?Inf|NaN|Nan`;
const sample = new RegExp(`^((${name})(?:\\{(?:${label}(?:,${label})*,?)?\\})?) (?:${number})(?: -?\\d+)?$`);
const type = new RegExp(`^# TYPE (${name}) (?:counter|gauge|histogram|summary|untyped)$`);

/** Returns the series in a text of Prometheus's format. Throws if a line breaks the format's rules. */
export function parseMetrics(text: string): string[] {
  if (!text.endsWith("\n")) throw new Error("The metrics do not end with a line feed.");
  const [names, series] = [new Set<string>(), new Set<string>()];
  for (const line of text.split("\n")) {
    if (line.startsWith("# TYPE ")) {
      const [, metric] = type.exec(line) ?? [];
      if (!metric || names.has(metric)) throw new Error(`This type is invalid, repeated or late: ${line}`);
      names.add(metric);
    } else if (line !== "" && !line.startsWith("#")) {
      const [, id, metric] = sample.exec(line) ?? [];
      if (!id || series.has(id)) throw new Error(`This sample is invalid or repeated: ${line}`);
      names.add(metric);
      series.add(id);
    }
  }
  return [...series];
}
