// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.sources;

import io.rhizome.it.Digits;
import io.rhizome.it.PublicPortClient;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.WanSite;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The accuracy and the uplink's bytes of a cascade, beside those of its large model alone. */
final class CascadeRow implements SourcesRow {
  private static final Duration REQUEST_LIMIT = Duration.ofSeconds(30);
  private static final String CASCADE =
      "{kind: Pipeline, name: reader, spec: {steps: [{model: small, escalate: {model: digits, when: {scoreBelow: 0.9}}}]}}";

  private record Pass(double percentRight, long uplinkBytes) {}

  @Override
  public String name() {
    return "cascade";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    A client in the plant sends the 360 held-out digits as PNG, one after the other: to a linear
    model in the plant, to the CNN in the cloud, and to a cascade that escalates scores below 0.9.
    accuracy_gap is in points. uplink_share compares all IP bytes on the plant's uplink, in both
    directions and with the mesh's own traffic.
    """
        .lines()
        .toList();
  }

  @Override
  public Readings run(PlantAndCloud sites, Scale scale) throws IOException, InterruptedException {
    Digits digits = Digits.read(sites.checkout().digitsTest());
    List<String> options = new ArrayList<>(List.of(sites.checkout().smallDigitsModel().toString()));
    options.addAll(List.of(Digits.steps()));
    sites.apply(CASCADE);
    sites.cloudNode().pushDigits();
    sites.push("small", options.toArray(String[]::new));
    sites.mesh().awaitHolders(Digits.MODEL, 1);

    Pass small = classify(sites, digits, "small");
    Pass large = classify(sites, digits, Digits.MODEL);
    Pass cascade = classify(sites, digits, "reader");
    return new Readings()
        .with("small_percent", small.percentRight())
        .with("large_percent", large.percentRight())
        .with("cascade_percent", cascade.percentRight())
        .with("accuracy_gap", large.percentRight() - cascade.percentRight())
        .with("large_bytes", (double) large.uplinkBytes())
        .with("cascade_bytes", (double) cascade.uplinkBytes())
        .with("uplink_share", (double) cascade.uplinkBytes() / large.uplinkBytes());
  }

  private static Pass classify(PlantAndCloud sites, Digits digits, String model)
      throws IOException, InterruptedException {
    PublicPortClient client = sites.plantNode().client();
    WanSite plant = sites.plant();
    long before = plant.bytesIn() + plant.bytesOut();
    int right = 0;
    for (int i = 0; i < digits.size(); i++) {
      ModelInferRequest request = digits.imageRequest(i).toBuilder().setModelName(model).build();
      right += digits.isRight(i, client.infer(request, REQUEST_LIMIT)) ? 1 : 0;
    }
    return new Pass(100.0 * right / digits.size(), plant.bytesIn() + plant.bytesOut() - before);
  }
}
