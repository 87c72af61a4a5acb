// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.sources;

import io.rhizome.it.Command;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.resources.ProcessCounters;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.it.sources.RtspCamera;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The CPU time and memory of a pipeline, over those of a Python loop that does the same. */
final class FrameCostRow implements SourcesRow {
  private static final String PYTHON_VARIABLE = "RHIZOME_ONNX_PYTHON";
  private static final String DETECTOR_VARIABLE = "RHIZOME_BENCH_DETECTOR";
  private static final int FPS = 2;
  private static final Duration LIMIT = Duration.ofMinutes(1);

  @Override
  public String name() {
    return "cpu";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    A pipeline and a Python loop each take %d frames a second from one camera of 1280 by 720 pixels
    at 10 frames a second, at the same time. The detector has the layers of YOLOv8n, unless
    %s names another YOLO file of 640 pixels. The node has the shipped compilers.
    After %d s of warming up, both are measured for %d s, each with its ffmpeg. ratio: of all their
    CPU time for each result. memory_ratio: of their resident memory at the end, less the node's
    before it had the model.
    """
        .formatted(FPS, DETECTOR_VARIABLE, warmUp(scale).toSeconds(), measured(scale).toSeconds())
        .lines()
        .toList();
  }

  private static Duration warmUp(Scale scale) {
    return scale.seconds(60, 10);
  }

  private static Duration measured(Scale scale) {
    return scale.seconds(40, 15);
  }

  @Override
  public Optional<String> skipReason() throws IOException {
    return System.getenv(PYTHON_VARIABLE) == null
        ? Optional.of(PYTHON_VARIABLE + " names no Python; it needs one with onnx and onnxruntime")
        : SourcesRow.super.skipReason();
  }

  @Override
  public Readings run(PlantAndCloud sites, Scale scale) throws IOException, InterruptedException {
    NodeProcess node = sites.plantNode().process();
    node.kill();
    node.useShippedJit();
    sites.plantNode().start();
    sites.plantNode().awaitReady();
    sites.mesh().awaitMembers();
    String detector = detector(sites);
    RtspCamera camera = sites.addCamera("-f lavfi -i testsrc=size=1280x720:rate=10");
    Mosquitto sink = sites.addBroker(sites.plant());
    ArrivedResults results = new ArrivedResults(sink);
    double idleMb = ProcessCounters.residentMb(node.pid());
    sites.push("detection", detector);
    sites.applyPipeline(
        PlantAndCloud.source(camera, FPS), "detection", PlantAndCloud.sink("local", sink, false));
    Path log = sites.mesh().directory().resolve("loop.log");
    long loop = startLoop(sites, detector, camera, log).pid();
    results.awaitFresh();
    ThreeSites.require("a frame in the Python loop", () -> framesIn(log) > 0);
    Thread.sleep(warmUp(scale).toMillis());

    long began = System.currentTimeMillis();
    double loopFrames = -framesIn(log);
    double nodeSeconds = -PlantAndCloud.sumOverProcesses(node.pid(), ProcessCounters::cpuSeconds);
    double loopSeconds = -PlantAndCloud.sumOverProcesses(loop, ProcessCounters::cpuSeconds);
    double executorSeconds = -executorSeconds(node);
    Thread.sleep(measured(scale).toMillis());
    executorSeconds += executorSeconds(node);
    nodeSeconds += PlantAndCloud.sumOverProcesses(node.pid(), ProcessCounters::cpuSeconds);
    loopSeconds += PlantAndCloud.sumOverProcesses(loop, ProcessCounters::cpuSeconds);
    loopFrames += framesIn(log);
    int frames = results.since(began).size();

    double nodeMb =
        PlantAndCloud.sumOverProcesses(node.pid(), ProcessCounters::residentMb) - idleMb;
    double loopMb = PlantAndCloud.sumOverProcesses(loop, ProcessCounters::residentMb);
    return new Readings()
        .with("frames", frames)
        .with("pipeline_ms", 1000 * nodeSeconds / frames)
        .with("executor_ms", 1000 * executorSeconds / frames)
        .with("python_ms", 1000 * loopSeconds / loopFrames)
        .with("ratio", nodeSeconds / frames / (loopSeconds / loopFrames))
        .with("idle_mb", idleMb)
        .with("pipeline_mb", nodeMb)
        .with("python_mb", loopMb)
        .with("memory_ratio", nodeMb / loopMb);
  }

  private static double executorSeconds(NodeProcess node) throws IOException {
    // The threads of ONNX Runtime inherit the name of the loader, which starts them.
    return ProcessCounters.threadSeconds(node.pid(), List.of("rhizome-executo", "rhizome-loader-"));
  }

  private static String detector(PlantAndCloud sites) throws IOException, InterruptedException {
    String given = System.getenv(DETECTOR_VARIABLE);
    if (given != null) {
      return Path.of(given).toAbsolutePath().toString();
    }
    String file = sites.mesh().directory().resolve("detector.onnx").toString();
    Command made =
        sites
            .plantNode()
            .host()
            .run(LIMIT, python(sites, "deploy/models/export_detector.py", file));
    if (made.exit() != 0) {
      throw new IOException("export_detector.py failed: " + made.err());
    }
    return file;
  }

  private static Process startLoop(
      PlantAndCloud sites, String detector, RtspCamera camera, Path log) throws IOException {
    String login =
        RtspCamera.USER + ":" + URLEncoder.encode(RtspCamera.PASSWORD, StandardCharsets.UTF_8);
    String url = camera.url().replace("//", "//" + login + "@");
    return sites
        .plantNode()
        .host()
        .start(
            log,
            python(
                sites,
                "integration-tests/benchmarks/src/main/scripts/frame_loop.py",
                detector,
                url,
                "" + FPS));
  }

  private static List<String> python(PlantAndCloud sites, String script, String... arguments) {
    return Stream.concat(
            Stream.of(
                System.getenv(PYTHON_VARIABLE), sites.checkout().root().resolve(script).toString()),
            Stream.of(arguments))
        .toList();
  }

  private static int framesIn(Path log) throws IOException {
    return (int) Files.readAllLines(log).stream().filter(line -> line.startsWith("frame ")).count();
  }
}
