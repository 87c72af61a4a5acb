// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.CallRetries;
import io.rhizome.client.calls.JobInput;
import io.rhizome.client.calls.JobUpload;
import io.rhizome.client.calls.MediaRequest;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.Expiry;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.ProgressBar;
import io.rhizome.node.protocol.MetadataNames;
import io.rhizome.node.protocol.inference.ModelConfig;
import io.rhizome.node.protocol.inference.ModelConfigRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobSpec;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome job submit}: submits a job to a node's site. */
@Command(
    name = "submit",
    description =
        "Run a model on every item of an input. Resumes the upload if the connection " + "breaks.")
final class JobSubmitCommand implements Callable<Integer> {
  private static final long METADATA_SECONDS = 30;

  /** The check of a smaller file is too short for a job store to open meanwhile. */
  private static final long ANNOUNCED_BYTES = 4 << 20;

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Parameters(index = "0", paramLabel = "MODEL", description = "The model's name.")
  String model = "";

  @Parameters(
      index = "1",
      paramLabel = "INPUT",
      description =
          "A table (see --column), a file with a text, {\"text\": ...} or an Open Inference Protocol "
              + "request on each line, - for standard input, or a directory with one file per item.")
  String input = "";

  @Option(
      names = "--column",
      paramLabel = "NAME",
      description = "The column of a CSV or TSV file, or the JSON field, that holds the texts.")
  String column = "";

  @Option(
      names = "--columns",
      split = ",",
      paramLabel = "NAME",
      description =
          "The columns of numbers that the model takes, in its order (default: those that it was fitted on, or else all).")
  List<String> columns = List.of();

  @Option(
      names = "--id",
      paramLabel = "ID",
      description =
          "The job id. Submitting the same id again creates no second job (default: random).")
  String id = "";

  @Option(
      names = {"--version", "--model-version"},
      paramLabel = "N",
      description = "The model version (default: the current one).")
  long version;

  @Option(
      names = "--priority",
      paramLabel = "0-9",
      description = "Jobs of higher priority run first (default: 0).")
  int priority;

  @Option(
      names = "--expires",
      paramLabel = "TIME",
      description =
          "Delete the job and its results this long after its end, such as 12h (default: 7d).")
  String expires = "";

  @Option(
      names = "--objective",
      paramLabel = "GOAL",
      description =
          "The quantity to minimise: latency, cost or energy (default: latency, or cost with --finish-by).")
  String objective = "";

  @Option(
      names = "--window",
      paramLabel = "HOURS",
      description =
          "The daily window in which items may start: 22:00-06:00 in this machine's time "
              + "zone, or '22:00-06:00 Europe/Rome' (default: any time).")
  String window = "";

  @Option(names = "--on-mains", description = "Run only on nodes with mains power.")
  boolean onMains;

  @Option(
      names = "--finish-by",
      paramLabel = "TIME",
      description =
          "The time by which the job must be done: 90m from now, the next 06:00 in this machine's time zone, or 2027-03-01T06:00:00Z.")
  String finishBy = "";

  @Option(
      names = "--dry-run",
      description =
          "Submit nothing, but show each site's cost and end. Runs up to eight items to measure them.")
  boolean dryRun;

  @Option(
      names = "--truncate",
      description = "Cut texts that are too long for the model. Otherwise their items fail.")
  boolean truncate;

  @Option(
      names = "--input-type",
      paramLabel = "TYPE",
      description =
          "What the texts are for, such as passage or query. An embedder reads its prompt for that first.")
  String inputType = "";

  @Option(names = "--wait", description = "Wait for the job to end, like job watch.")
  boolean wait;

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() throws IOException, StatusException, InterruptedException {
    Duration kept = expires.isEmpty() ? Duration.ZERO : Expiry.after(expires);
    if (dryRun && wait) {
      throw new ConfigException("--dry-run starts no job; leave --wait out");
    }
    boolean fresh = id.isEmpty();
    JobSpec wanted =
        JobSpec.newBuilder()
            .setId(dryRun ? "" : fresh ? JobUpload.newId() : id)
            .setDryRun(dryRun)
            .setFinishBy(resolved(finishBy, ZonedDateTime.now(ZoneId.systemDefault())))
            .setModel(model)
            .setVersion(version)
            .setPriority(priority)
            .setExpiresSeconds(kept.toSeconds())
            .setObjective(objective)
            .setWindow(zoned(window, ZoneId.systemDefault()))
            .setOnMains(onMains)
            .build();
    PrintWriter err = spec.commandLine().getErr();
    if (fresh && !dryRun) {
      err.println("job " + wanted.getId() + "; if this is interrupted, resume with --id");
    }
    try (NodeClient client = node.connect()) {
      JobInfo accepted = upload(client, wanted, fresh, err);
      if (!finishBy.isEmpty() && accepted.getFinishByMillis() == 0) {
        err.println("warning: --finish-by has no effect: the job was submitted without it before");
      }
      PrintWriter out = spec.commandLine().getOut();
      if (json) {
        out.println(wait ? Json.of(accepted) : Json.document(Json.of(accepted)));
      } else if (dryRun) {
        JobCosts.printDryRun(accepted, out);
      } else {
        out.println("submitted job " + accepted.getId() + ": " + accepted.getItems() + " items");
      }
      if (dryRun) {
        return accepted.getLate() ? ExitStatus.FAILED : 0;
      }
      return wait ? JobWatchCommand.watch(client, accepted.getId(), json, spec) : 0;
    }
  }

  private JobInfo upload(NodeClient client, JobSpec wanted, boolean fresh, PrintWriter err)
      throws IOException, StatusException, InterruptedException {
    JobUpload upload =
        new JobUpload(client, ProgressBar.on(err), CallRetries.sleeping(err::println));
    if (new File(input).length() >= ANNOUNCED_BYTES) {
      upload.announce(wanted);
    }
    try (JobInput items =
        JobInputs.open(
            input,
            column,
            () -> matrixColumns(client),
            System.in,
            () -> metadata(client),
            err::println)) {
      warnIfUnknown(client, err);
      return upload.send(
          wanted,
          truncate || !inputType.isEmpty()
              ? new InputWithOptions(items, truncate, inputType)
              : items,
          fresh);
    }
  }

  /** Turns a time of day into its next instant. The node reads the other forms. */
  static String resolved(String finishBy, ZonedDateTime now) {
    if (!finishBy.matches("([01]?\\d|2[0-3]):[0-5]\\d")) {
      return finishBy;
    }
    LocalTime time = LocalTime.parse(finishBy, DateTimeFormatter.ofPattern("H:mm", Locale.ROOT));
    ZonedDateTime today = now.with(time);
    return (today.isAfter(now) ? today : now.plusDays(1).with(time)).toInstant().toString();
  }

  /** Appends this machine's time zone to a window that has none. */
  static String zoned(String window, ZoneId machine) {
    if (window.isEmpty() || window.contains(" ")) {
      return window;
    }
    String zone = machine.getId();
    if (zone.startsWith("GMT+") || zone.startsWith("GMT-")) {
      // Java reduces rules such as TZ=CET-1CEST,M3.5.0,M10.5.0/3 to a fixed offset, which loses
      // daylight saving time.
      throw new ConfigException(
          ("--window: this machine's time zone has no name; add the zone, as in '%s Europe/Rome',"
                  + " or '%s %s' if its clocks never change")
              .formatted(window, window, zone.substring(3)));
    }
    return window + " " + zone;
  }

  /**
   * Warns about an unknown model. A job may be submitted before its model is pushed, but a
   * misspelled name would make it wait until it is cancelled.
   */
  private void warnIfUnknown(NodeClient client, PrintWriter err) {
    try {
      var _ = metadata(client);
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.NOT_FOUND) {
        err.println(
            "warning: %s; the job waits until a node has it, see: rhizome model ls"
                .formatted(e.getStatus().getDescription()));
      }
      // The submission itself reports any other error.
    }
  }

  private ModelColumns matrixColumns(NodeClient client) {
    if (!columns.isEmpty()) {
      return ModelColumns.named(columns);
    }
    ModelConfigRequest request =
        ModelConfigRequest.newBuilder()
            .setName(model)
            .setVersion(version == 0 ? "" : Long.toString(version))
            .build();
    try {
      ModelConfig config =
          client
              .inference()
              .withDeadlineAfter(METADATA_SECONDS, TimeUnit.SECONDS)
              .modelConfig(request)
              .getConfig();
      return new ModelColumns(
          Json.MAPPER.readValue(
              parameter(config, MetadataNames.COLUMNS, "[]"), new TypeReference<List<String>>() {}),
          categories(config),
          config.containsParameters(MetadataNames.PREPROCESS));
    } catch (JsonProcessingException e) {
      throw new ConfigException(
          "the model's parameter 'columns' is not a JSON list; pass --columns", e);
    } catch (StatusRuntimeException e) {
      // The model of an attached server has no configuration.
      if (e.getStatus().getCode() == Status.Code.NOT_FOUND) {
        return ModelColumns.named(List.of());
      }
      throw e;
    }
  }

  private static Map<String, Set<String>> categories(ModelConfig config) {
    try {
      return Json.MAPPER.readValue(
          parameter(config, MetadataNames.CATEGORIES, "{}"),
          new TypeReference<Map<String, Set<String>>>() {});
    } catch (JsonProcessingException usersOwnParameter) {
      return Map.of();
    }
  }

  private static String parameter(ModelConfig config, String name, String otherwise) {
    return config.containsParameters(name)
        ? config.getParametersOrThrow(name).getStringValue()
        : otherwise;
  }

  private ModelMetadataResponse metadata(NodeClient client) {
    var stub = client.inference().withDeadlineAfter(METADATA_SECONDS, TimeUnit.SECONDS);
    return MediaRequest.model(stub, model, version == 0 ? "" : Long.toString(version));
  }
}
