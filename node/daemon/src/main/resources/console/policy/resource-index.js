// SPDX-License-Identifier: Apache-2.0
// The list of policy's resources, which can be searched.
import { includesText } from "../ui/format.js";
import { html, useState } from "../ui/preact.js";
import { link } from "../ui/route.js";
import { Search } from "../ui/widgets.js";
import { resourceName } from "./difference.js";

const SHOWN_RESOURCES = 15;

export function ResourceIndex({ resources, selected }) {
  const [search, setSearch] = useState("");
  const [limit, setLimit] = useState(SHOWN_RESOURCES);
  const found = resources.filter((resource) => includesText([resourceName(resource)], search));
  const entry = (resource) => html`
    <a href=${link("policy", { kind: resource.kind, name: resource.name })} aria-current=${resource === selected}>
      ${resourceName(resource)}
    </a>
  `;
  return html`
    <${Search} label="Search resources" placeholder="Kind or name" value=${search} onSearch=${setSearch} />
    <nav class="index" aria-label="Resources">
      <a href=${link("policy")} aria-current=${!selected}>All changes</a>
      ${found.slice(0, limit).map(entry)}
    </nav>
    ${
      found.length > limit &&
      html`
        <button onClick=${() => setLimit(Infinity)}>Show all ${found.length}</button>
      `
    }
  `;
}
