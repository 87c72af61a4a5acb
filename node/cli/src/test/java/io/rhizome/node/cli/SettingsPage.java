// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static io.rhizome.node.cli.ReferencePage.code;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.config.ConfigReport;
import java.io.File;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/** The manual's page of settings. The keys and defaults are those that a node reads. */
final class SettingsPage {
  /** The meaning of every setting. */
  private static final Map<String, String> MEANINGS =
      Map.ofEntries(
          Map.entry(
              "api.advertise",
              "the `HOST` or `HOST:PORT` that clients connect to; it follows `api.bind`, as `mesh.advertise`"
                  + " follows `mesh.bind`"),
          Map.entry(
              "api.allowModelControl",
              "lets clients [load and unload models](clients.md#protocols)"),
          Map.entry(
              "api.bind",
              "the listen address for gRPC; `auto` serves [loopback in plain text, and others with TLS and keys](operating.md#paired-machines)"),
          Map.entry(
              "api.certificate",
              "a certificate chain, as a [PEM file](operating.md#certificates); if unset, the"
                  + " node's own"),
          Map.entry(
              "api.key",
              "that certificate's private key; if unset, it is in the same file. It has no"
                  + " variable, because `RHIZOME_API_KEY` is a client's key"),
          Map.entry(
              "api.plaintext",
              "plain text in place of TLS; the default is false off loopback, or with a"
                  + " certificate"),
          Map.entry("api.port", "the port for gRPC"),
          Map.entry("api.tlsPort", "a TLS port in addition to a plaintext port; 0 for none"),
          Map.entry("data", "the node's directory"),
          Map.entry(
              "engines",
              "URLs of [engines](engines.md#trust) to attach, such as `http://127.0.0.1:11434`;"
                  + " each may be followed by the words `site=SITE`, `only=MODEL` and `path=PATH`"),
          Map.entry(
              "engineSearch.ports",
              "the loopback ports at which the node [looks for engines](operating.md#paired-machines), unless `engines` is set"),
          Map.entry("engineSearch.repeat", "looks every 10 s; if false, only at the start"),
          Map.entry(
              "executor.device",
              "where models run: `auto`, `cpu`, or [a GPU](gpus.md) such as `gpu:0`"),
          Map.entry(
              "executor.llamaServer",
              "the program that runs [GGUF models](gguf.md); if unset, `llama-server` on the"
                  + " `PATH`"),
          Map.entry(
              "executor.gpuLibraries",
              "the directory that [`rhizome gpu setup`](gpus.md) fills; if unset, `gpu` in `data`"),
          Map.entry(
              "executor.onnxLibraries",
              "a directory with your own build of ONNX Runtime for CUDA; if unset, that of"
                  + " `rhizome gpu setup`, or else the bundled one"),
          Map.entry("executor.queue", "the maximum number of queued requests"),
          Map.entry(
              "executor.workers",
              "concurrently running requests, or parts of them; 0 for one for each core"),
          Map.entry("frigate.bind", "the address of that port, which has no TLS"),
          Map.entry(
              "frigate.labels",
              "a copy of the file that Frigate's `labelmap_path` names; if unset, COCO's"
                  + " categories"),
          Map.entry("frigate.model", "the model, alias or pipeline that answers"),
          Map.entry(
              "frigate.port",
              "the port for [Frigate's ZeroMQ detector](detectors.md#frigate); 0 for none"),
          Map.entry("http.bind", "the listen address for REST; `auto` as for `api.bind`"),
          Map.entry(
              "http.certificate",
              "a certificate chain, as a [PEM file](operating.md#certificates); if unset, the"
                  + " node's own"),
          Map.entry(
              "http.corsOrigins",
              "allowed browser origins, such as `https://app.example` or `*`; clients without keys may also call the node by [their host names](access.md#web-pages)"),
          Map.entry(
              "http.containers",
              "lets this machine's [containers](access.md#containers) call without TLS and without a key"),
          Map.entry(
              "http.proxiedClients",
              "for clients of a [reverse proxy](access.md#behind-a-reverse-proxy) on this machine: `keys` asks them for API keys at both ports, and `open` does not"),
          Map.entry("http.key", "that certificate's private key; if unset, it is in the same file"),
          Map.entry(
              "http.plaintext",
              "plain text in place of TLS; the default is false off loopback, or with a"
                  + " certificate"),
          Map.entry("http.port", "the port for REST"),
          Map.entry("identity.meshKey", "the first mesh key; only for initial nodes"),
          Map.entry(
              "identity.authority",
              "the CA's key, which may be absent; if set, the node [gets its certificate by itself](operating.md#certificates)"),
          Map.entry("identity.roster", "the initial members; only for initial nodes"),
          Map.entry("jobs.dataPort", "the job store's data port; the default is `mesh.port` + 2"),
          Map.entry("jobs.enabled", "whether the node takes part in its site's [jobs](jobs.md)"),
          Map.entry("jobs.forced", "also syncs every claim and result to disk"),
          Map.entry("jobs.forgetNodeAfter", "the time after which a site drops an absent node"),
          Map.entry(
              "jobs.maxBytes",
              "the [limit](jobs.md#limits) on the inputs of all jobs; a higher one needs a"
                  + " larger `RHIZOME_HEAP`"),
          Map.entry(
              "jobs.port",
              "the job store's discovery port, for other nodes of the site; the default is"
                  + " `mesh.port` + 1"),
          Map.entry(
              "labels.NAME",
              "labels of your own, 16 at most; `region`, `site` and `tier` come with"
                  + " [enrollment](joining.md)"),
          Map.entry("log.format", "`text` or [`json`](telemetry.md#logs)"),
          Map.entry(
              "mesh.advertise",
              "the `HOST` or `HOST:PORT` that peers connect to; the default is `mesh.bind` or, if that is"
                  + " `0.0.0.0` or `::`, [the machine's current"
                  + " address](joining.md#addresses-and-discovery)"),
          Map.entry("mesh.bind", "the listen address for peers"),
          Map.entry(
              "mesh.discover",
              "[multicast DNS](joining.md#addresses-and-discovery): `auto` in private networks, `mdns` in any, or `none`"),
          Map.entry("mesh.port", "the port for peers, TCP and UDP"),
          Map.entry("node.name", "the display name; if unset, the enrolled name"),
          Map.entry(
              "plugins",
              "jars with [your own routers and placement"
                  + " rules](plugins.md); `up --plugin JAR` replaces the list"),
          Map.entry(
              "policy.replaceVoterAfter", "the time after which an unreachable voter is replaced"),
          Map.entry("power.idleWatts", "the machine's draw without load"),
          Map.entry(
              "power.maxWatts",
              "the machine's draw at full load, for a site's [power budget](sites.md#power); 0"
                  + " if unknown"),
          Map.entry("request.defaultTimeout", "the timeout for requests without a deadline"),
          Map.entry(
              "request.maxBytes",
              "the largest request; the Java heap needs five times this size plus 32 MiB"
                  + " (`RHIZOME_HEAP`). If the heap is too small, a value of up to 16MiB is lowered"
                  + " with a warning, and a higher value is an error"),
          Map.entry(
              "request.streamIdleTimeout",
              "ends a response in the APIs for language models, embeddings included, that is"
                  + " idle this long"),
          Map.entry(
              "seeds",
              "mesh addresses to join through, `HOST:PORT`; a node also tries the peers that it remembers"),
          Map.entry(
              "storage.encrypted",
              "whether the data lies on an [encrypted device](sealing.md#encrypted-devices):"
                  + " `detect`, `true` or `false`"),
          Map.entry(
              "storage.sealKey",
              "the file whose key [seals the node's secrets](sealing.md#seal-a-node); if"
                  + " unset, the systemd credential `rhizome-seal`, if there is one"),
          Map.entry(
              "telemetry.drift",
              "`false` keeps the requests that enter at this node out of the scores of"
                  + " [drift](drift.md)"),
          Map.entry(
              "telemetry.otlp",
              "the collector of [traces](telemetry.md#traces), such as `http://collector:4318`"),
          Map.entry(
              "telemetry.otlpCa",
              "the PEM file that [verifies](outbound.md#certificates) an `https://` collector;"
                  + " if unset, this machine's authorities do"),
          Map.entry(
              "telemetry.statsd",
              "the [StatsD](telemetry.md#statsd) server, such as `127.0.0.1:8125`"),
          Map.entry(
              "telemetry.statsdFlavor", "the dialect of StatsD: `datadog`, `telegraf` or `etsy`"),
          Map.entry(
              "transfer.maxRate", "the model download limit in bytes per second; 0 for no limit"),
          Map.entry(
              "upgrades.allow",
              "lets the mesh's operators [replace this node's program](releases.md); new meshes set it"));

  private static final String INTRODUCTION =
      """
      A node reads `rhizome.yaml` in its directory. The environment overrides the file, and `--set`
      overrides both:

      ```sh
      rhizome up mesh/node-1 --set mesh.port=7710
      RHIZOME_HEAP=512m RHIZOME_REQUEST_MAX_BYTES=64MiB rhizome up mesh/node-1
      rhizome config show mesh/node-1      # every value, and its source
      rhizome config check mesh/node-1     # every error, with its line and remedy
      ```

      To get a key's variable, put `_` in place of each dot and before each capital letter:
      `request.maxBytes` becomes `RHIZOME_REQUEST_MAX_BYTES`. In variables, separate list entries
      with commas. Write durations as `500ms`, `30s`, `5m` or `1h`, and sizes as `512KiB`, `64MiB`
      or `4GiB`. Relative paths are resolved against the file's directory.
      """;

  private SettingsPage() {}

  static ReferencePage render() {
    Map<String, String> defaults = defaults();
    assertThat(MEANINGS.keySet())
        .as("SettingsPage.MEANINGS must explain each setting that NodeConfig reads")
        .hasSameElementsAs(defaults.keySet());
    ReferencePage page =
        new ReferencePage("Settings", "`NodeConfig`, with the meanings in `SettingsPage`");
    page.paragraph(INTRODUCTION);
    page.table("key", "default", "meaning");
    defaults.forEach((key, value) ->
        page.row(code(key), value.isEmpty() ? "" : code(value), MEANINGS.getOrDefault(key, "")));
    addVariables(page);
    return page;
  }

  /** Reads the defaults without this machine's environment, and makes their paths relative. */
  private static Map<String, String> defaults() {
    Path directory = Path.of("/node");
    // Labels have no fixed keys, so one entry stands for them all.
    Map<String, String> defaults = new TreeMap<>(Map.of("labels.NAME", ""));
    for (ConfigReport.Value value : ConfigReport.withoutFile(directory, Map.of()).values()) {
      defaults.put(
          value.key(),
          value.text().replace(directory.toString(), ".").replace(File.separatorChar, '/'));
    }
    return defaults;
  }

  private static void addVariables(ReferencePage page) {
    page.paragraph("## Other variables");
    page.table("variable", "read by", "meaning");
    page.row(
        "`RHIZOME_NODE`, `RHIZOME_CA`, `RHIZOME_API_KEY`, `RHIZOME_OPERATOR_KEY`",
        "commands",
        "the defaults of the [connection flags](commands.md#connection-flags)");
    page.row(
        "`RHIZOME_SECRET_NAME`",
        "nodes",
        "a secret that policy names: `pager-token` is `RHIZOME_SECRET_PAGER_TOKEN`, or else"
            + " the file `secrets/pager-token` in the node's directory, with mode 600");
    page.row("`RHIZOME_LOG`", "all", "the log's level, such as `debug`");
    page.row(
        "`RHIZOME_HEAP`",
        "nodes, `sim`",
        "the maximum Java heap; default 256m for nodes and 4g for `sim`. Messages in transit"
            + " use up to twice as much off-heap memory, and tensors use more");
    page.row(
        "`RHIZOME_JAVA_OPTS`",
        "all",
        "further flags for the JVM; `-Drhizome.warmUp=false` skips a node's [warm-up](operating.md#the-first-seconds)");
    page.row(
        "`JAVA_HOME`",
        "all",
        "which Java to use, unless the package has its own; without it, or if it is older than 25, the one on the `PATH` or in `/usr/lib/jvm`");
    page.row(
        "`XDG_DATA_HOME`",
        "commands",
        "holds `rhizome/mesh`, the mesh that `rhizome up` creates without a directory");
    page.row(
        "`RHIZOME_OPENVINO`",
        "nodes",
        "another directory with [OpenVINO](serving.md#runtimes)'s libraries, or `off`");
    page.row("`DJL_CACHE_DIR`", "nodes", "where PyTorch's libraries are unpacked");
    page.row(
        "`PYTORCH_LIBRARY_PATH`",
        "nodes",
        "the directory of another libtorch, such as one for [GPUs](gpus.md)");
    page.row(
        "`CUDA_VISIBLE_DEVICES`", "nodes", "which GPUs to use; the first one named is `gpu:0`");
    page.paragraph(
        """
        Further variables apply to [proxies and private authorities](outbound.md),
        [traces](telemetry.md#traces), and [pulls from Hugging Face](models.md).
        """);
  }
}
