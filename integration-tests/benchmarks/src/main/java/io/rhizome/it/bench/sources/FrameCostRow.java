// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.sources;

import com.google.protobuf.ByteString;
import io.rhizome.it.bench.ProcessCounters;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.serve.ReferenceLoop;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.it.sources.RtspCamera;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The CPU time of a frame in a pipeline, over that of {@code ffmpeg} and the detector alone. */
final class FrameCostRow implements SourcesRow {
  private static final String DETECTOR_VARIABLE = "RHIZOME_BENCH_DETECTOR";
  private static final int FPS = 2;
  private static final long SIDE = 640;
  private static final int ROUNDS = 4;

  @Override
  public String name() {
    return "cpu";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
        A pipeline takes %d frames a second from a camera of 1280 by 720 pixels at 10 frames a second,
        for the YOLO file of 640 by 640 pixels that %s names. ratio: all CPU time of the
        node and its ffmpeg for each result, over that of an ffmpeg that scales the same frames to
        raw pixels, plus one run in ONNX Runtime's own loop. The two alternate for %d rounds.
        """
        .formatted(FPS, DETECTOR_VARIABLE, ROUNDS)
        .lines()
        .toList();
  }

  @Override
  public Optional<String> skipReason() throws IOException {
    return Files.isRegularFile(detector())
        ? SourcesRow.super.skipReason()
        : Optional.of(
            DETECTOR_VARIABLE
                + " names no file; export one with: yolo export model=yolo11n.pt format=onnx");
  }

  private static Path detector() {
    return Path.of(System.getenv().getOrDefault(DETECTOR_VARIABLE, "")).toAbsolutePath();
  }

  @Override
  public Readings run(PlantAndCloud sites, Scale scale) throws IOException, InterruptedException {
    RtspCamera camera = sites.addCamera("-f lavfi -i testsrc=size=1280x720:rate=10");
    Mosquitto sink = sites.addBroker(sites.plant());
    ArrivedResults results = new ArrivedResults(sink);
    sites.push("detection", detector().toString());
    sites.applyPipeline(
        PlantAndCloud.source(camera, FPS), "detection", PlantAndCloud.sink("local", sink, false));
    long decoder = startDecoder(sites, camera).pid();
    results.awaitFresh();
    Duration round = scale.seconds(8, 2);
    Thread.sleep(round.toMillis());

    double nodeSeconds = 0;
    double decoderSeconds = 0;
    double modelMillis = 0;
    int frames = 0;
    try (ReferenceLoop reference = new ReferenceLoop(detector())) {
      for (int i = 0; i < ROUNDS; i++) {
        long began = System.currentTimeMillis();
        nodeSeconds -= sites.sumOverPlantProcesses(ProcessCounters::cpuSeconds);
        decoderSeconds -= ProcessCounters.cpuSeconds(decoder);
        Thread.sleep(round.toMillis());
        nodeSeconds += sites.sumOverPlantProcesses(ProcessCounters::cpuSeconds);
        decoderSeconds += ProcessCounters.cpuSeconds(decoder);
        frames += results.since(began).size();
        modelMillis += reference.run(blankImage(), 1, 1, round.dividedBy(4)).cpuMillis() / ROUNDS;
      }
    }
    double nodeMillis = 1000 * nodeSeconds / frames;
    double decoderMillis = 1000 * decoderSeconds / (FPS * ROUNDS * round.toSeconds());
    return new Readings()
        .with("frames", frames)
        .with("pipeline_ms", nodeMillis)
        .with("ffmpeg_alone_ms", decoderMillis)
        .with("detector_alone_ms", modelMillis)
        .with("ratio", nodeMillis / (decoderMillis + modelMillis));
  }

  private static Process startDecoder(PlantAndCloud sites, RtspCamera camera) throws IOException {
    String login =
        RtspCamera.USER + ":" + URLEncoder.encode(RtspCamera.PASSWORD, StandardCharsets.UTF_8);
    String command =
        "ffmpeg -nostdin -v error -threads 1 -filter_threads 1 -rtsp_transport tcp -i %s -vf fps=%d,scale=%d:-1 -pix_fmt rgb24 -f rawvideo -y /dev/null"
            .formatted(camera.url().replace("//", "//" + login + "@"), FPS, SIDE);
    return sites
        .plantNode()
        .host()
        .start(sites.mesh().directory().resolve("decoder.log"), List.of(command.split(" ", -1)));
  }

  private static ModelInferRequest blankImage() {
    return ModelInferRequest.newBuilder()
        .addInputs(
            ModelInferRequest.InferInputTensor.newBuilder()
                .setName("images")
                .setDatatype("FP32")
                .addAllShape(List.of(1L, 3L, SIDE, SIDE)))
        .addRawInputContents(ByteString.copyFrom(new byte[(int) (3 * SIDE * SIDE * Float.BYTES)]))
        .build();
  }
}
