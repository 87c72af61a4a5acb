// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.grpc.StatusException;
import io.rhizome.client.calls.CallRetries;
import io.rhizome.client.calls.JobDownload;
import io.rhizome.client.calls.JobProtocol;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.ProgressBar;
import io.rhizome.node.serving.api.json.JobResultWriter;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.JobResult;
import io.rhizome.v1.ReadResultsRequest;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome job results}: reads the results available so far. */
@Command(
    name = "results",
    description = "Print the available results as JSON lines, or write them to files.")
final class JobResultsCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Parameters(paramLabel = "ID", description = "The job's id.")
  String id = "";

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description = "Write one file per item to DIR. Failed items go to DIR/failed.")
  @Nullable Path directory;

  @Option(
      names = "--csv",
      description = "Print CSV, with the file name or request id of each item.")
  boolean csv;

  @Option(
      names = "--input",
      paramLabel = "FILE",
      description = "Print CSV with the rows of the submitted table or texts, and their results.")
  String input = "";

  @Option(
      names = "--column",
      paramLabel = "NAME",
      description = "With --input: the column that was submitted.")
  String column = "";

  @Option(names = "--failed", description = "Only items that failed, with their errors.")
  boolean failedOnly;

  @Option(
      names = "--first",
      paramLabel = "N",
      description = "The index of the first item (default: 0).")
  int first;

  @Override
  public Integer call() throws IOException, StatusException, InterruptedException {
    Path to = directory;
    if (csv && to != null) {
      throw new ParameterException(spec.commandLine(), "pass either --csv or --out, not both");
    }
    if (input.isEmpty() ? !column.isEmpty() : to != null) {
      throw new ParameterException(
          spec.commandLine(), "--column needs --input, which prints CSV and takes no --out");
    }
    try (NodeClient client = node.connect()) {
      if (!input.isEmpty()) {
        printBesideInput(client);
      } else if (csv) {
        ResultCsv rows = new ResultCsv(spec.commandLine().getOut(), spec.commandLine().getErr());
        read(client, rows::write);
        rows.printHeader();
      } else if (to == null) {
        read(client, this::print);
      } else {
        ResultFiles files = new ResultFiles(to);
        read(client, files::write);
        spec.commandLine().getOut().println(files.summary());
      }
      return 0;
    }
  }

  private void printBesideInput(NodeClient client)
      throws IOException, StatusException, InterruptedException {
    PrintWriter err = spec.commandLine().getErr();
    try (JobInputFile file = JobInputFile.open(input, System.in)) {
      TextRows rows =
          file.rows(column, err::println)
              .orElseThrow(() ->
                  new ConfigException(input + ": holds no table or texts; leave out --input"));
      try (TextRows.Cursor cursor = rows.open()) {
        boolean allRows = !failedOnly && first == 0;
        ResultTable table =
            new ResultTable(
                file.name(), rows.columns(), cursor, allRows, spec.commandLine().getOut());
        if (rows instanceof WholeRows) {
          table.showPredictions();
        }
        read(client, table::write);
        table.finish();
      }
    }
  }

  private void print(JobResult result) throws IOException {
    spec.commandLine()
        .getOut()
        .print(new String(JobResultWriter.line(result), StandardCharsets.UTF_8));
  }

  private void read(NodeClient client, JobDownload.Sink sink)
      throws IOException, StatusException, InterruptedException {
    ReadResultsRequest request =
        ReadResultsRequest.newBuilder()
            .setId(id)
            .setFirstItem(first)
            .setFailedOnly(failedOnly)
            .build();
    ProgressBar line = ProgressBar.on(spec.commandLine().getErr());
    // A bar would garble results that go to the same terminal.
    boolean toFile = directory != null || Files.isRegularFile(Path.of("/dev/stdout"));
    ResultProgress bar =
        line.isVisible() && toFile
            ? new ResultProgress(
                line, () -> client.jobs().getJob(JobProtocol.request(id)).getItems(), sink)
            : null;
    new JobDownload(client.channel(), CallRetries.sleeping(spec.commandLine().getErr()::println))
        .read(request, bar == null ? sink : bar);
    if (bar != null) {
      bar.finish();
    }
  }
}
