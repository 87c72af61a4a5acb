// SPDX-License-Identifier: Apache-2.0
// The results that nodes have set aside because their sink was removed, and the button that discards them.
import { command } from "../api/changes.js";
import { Dialog } from "../ui/dialog.js";
import { html } from "../ui/preact.js";
import { useAction } from "../ui/requests.js";
import { Table } from "../ui/table.js";
import { Notices, Problem } from "../ui/widgets.js";

/** Asks the node for a dry run, and lets the user confirm its answer. */
function DiscardButton({ backlog: { pipeline, sink, node, node_id, content }, onGone }) {
  const asking = useAction(async () => {
    const [found] = (await command("discard", node_id, { pipeline, sink, dry_run: true })).backlogs;
    if (!found) onGone();
    return found;
  });
  const discarding = useAction(async () => {
    asking.clear();
    await command("discard", node_id, { pipeline, sink });
    onGone();
  });
  return html`
    <button aria-disabled=${asking.busy || discarding.busy} onClick=${asking.run}>Discard</button>
    <${Problem} error=${asking.error ?? discarding.error} />
    ${
      asking.data &&
      html`
        <${Dialog} title="Discard what ${node} has set aside?" onClose=${asking.clear}>
          <${Notices} texts=${[`This deletes ${asking.data.results} ${content} on ${node}, and cannot be undone.`]} />
          <button class="danger" onClick=${discarding.run}>Discard</button>
        <//>
      `
    }
  `;
}

/** Searches only on request, because the search calls every node. */
export function SetAsideResults({ selfId }) {
  const search = useAction(() => command("backlogs", selfId, {}));
  const columns = [
    { title: "Node", cell: ({ node }) => node },
    {
      title: "Set aside",
      cell: ({ results, content }) => html`
        <p>${results} ${content}</p>
      `,
    },
    {
      title: "",
      cell: (backlog) => html`
        <${DiscardButton} backlog=${backlog} onGone=${search.run} />
      `,
    },
  ];
  const rows = search.data?.backlogs
    .filter(({ set_aside }) => set_aside)
    .map((backlog) => ({ ...backlog, id: `${backlog.node_id}/${backlog.pipeline}/${backlog.sink}` }));
  const silent = Object.keys(search.data?.silent_nodes ?? {});
  return html`
    <section class="card" aria-label="Set-aside results">
      <div class="row spread">
        <h2>Set-aside results</h2>
        <button aria-disabled=${search.busy} onClick=${search.run}>Search all nodes</button>
      </div>
      <p class="muted">A node keeps the undelivered results of a removed sink. Restore the pipeline to deliver them.</p>
      <${Problem} error=${search.error} />
      ${
        rows &&
        html`
          <${Table} label="Set aside" columns=${columns} rows=${rows} empty="No node that answered has any." />
        `
      }
      <${Notices} texts=${silent.length ? [`These nodes did not answer: ${silent.join(", ")}.`] : []} />
    </section>
  `;
}
