// SPDX-License-Identifier: Apache-2.0
// Points the examples at this node, and renders the route reference from openapi.json.

function element(tag, ...children) {
  const created = document.createElement(tag);
  created.append(...children);
  return created;
}

/** Returns a value with the structure of a schema, and type names in place of values. */
function outline(schema, schemas, outer = []) {
  if (schema.$ref) {
    const name = schema.$ref.split("/").pop();
    return outer.includes(name) ? name : outline(schemas[name], schemas, [...outer, name]);
  }
  if (schema.oneOf) return outline(schema.oneOf[0], schemas, outer);
  if (schema.items) return [outline(schema.items, schemas, outer)];
  if (!schema.properties) return schema.enum?.join(" | ") ?? schema.format ?? schema.type ?? "any";
  return Object.fromEntries(
    Object.entries(schema.properties).map(([name, field]) => [name, outline(field, schemas, outer)]),
  );
}

function describeBodies(title, body, schemas) {
  return Object.entries(body?.content ?? {}).flatMap(([type, { schema = {} }]) => [
    element("h4", `${title}: ${type}`),
    element("pre", JSON.stringify(outline(schema, schemas), null, 2)),
  ]);
}

function describeParameter({ name, in: place, required, description }) {
  const text = ` (${place}${required ? ", required" : ""}) ${description ?? ""}`;
  return element("li", element("code", name), text);
}

function describeRoute(route, schemas) {
  return element(
    "details",
    element("summary", element("code", route.title), " ", route.summary),
    element("p", route.description ?? ""),
    element("ul", ...(route.parameters ?? []).map(describeParameter)),
    ...describeBodies("Request", route.requestBody, schemas),
    ...describeBodies("Response", route.responses[200], schemas),
  );
}

const base = new URL(".", location.href).href.slice(0, -1);
// Users paste the examples into a shell, so the address must not contain shell syntax.
if (/^[\w.:/[\]-]+$/.test(base)) {
  for (const example of document.querySelectorAll("pre")) {
    example.textContent = example.textContent.replace("http://127.0.0.1:8000", base);
  }
}

const api = await (await fetch("openapi.json")).json();
const routes = Object.entries(api.paths).flatMap(([path, methods]) =>
  Object.entries(methods).map(([method, route]) => ({ ...route, title: `${method.toUpperCase()} ${path}` })),
);
for (const tag of new Set(routes.map((route) => route.tags[0]))) {
  const tagged = routes.filter((route) => route.tags[0] === tag);
  document
    .getElementById("routes")
    .append(element("h3", tag), ...tagged.map((route) => describeRoute(route, api.components.schemas)));
}
