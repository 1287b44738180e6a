// The address has times in UTC. The fields show them in the user's time zone.
import { main } from "./dom.ts";

const form = main.querySelector<HTMLFormElement>(".filters");

export function startFilters(): void {
  if (!form) return;
  const times = [...form.querySelectorAll<HTMLInputElement>("[type=datetime-local]")];
  for (const zone of form.querySelectorAll("[data-zone]")) zone.remove();
  for (const field of times.filter(({ defaultValue }) => defaultValue !== "")) {
    const time = new Date(`${field.defaultValue}Z`);
    field.value = new Date(time.getTime() - 60_000 * time.getTimezoneOffset()).toISOString().slice(0, 16);
  }
  form.addEventListener("formdata", ({ formData }) => {
    for (const { name, value } of times) formData.set(name, new Date(value).toJSON() ?? "");
    for (const [name, value] of [...formData]) if (value === "") formData.delete(name);
  });
}
