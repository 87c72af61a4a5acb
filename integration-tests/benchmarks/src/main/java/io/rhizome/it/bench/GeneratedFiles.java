// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.it.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** The pages that follow the published results. */
final class GeneratedFiles {
  /** The page with the benchmarks that matter most to users. */
  static final String PAGE = "docs/design/benchmarks.md";

  /** The page with all other benchmarks. */
  static final String FURTHER = "integration-tests/results/README.md";

  /** The page with the comparisons in the simulator. */
  static final String STUDIES = "docs/design/studies.md";

  /** The page with the headlines. */
  static final String README = "README.md";

  private GeneratedFiles() {}

  /** Returns the content that each file must have for the present results. */
  static Map<Path, String> render(Checkout checkout) throws IOException {
    Map<String, ResultFile> results = ResultFile.readAll(checkout.results());
    Path page = checkout.root().resolve(PAGE);
    Path further = checkout.root().resolve(FURTHER);
    Path studies = checkout.root().resolve(STUDIES);
    Path readme = checkout.root().resolve(README);
    return Map.of(
        page,
        FigureTables.update(Files.readString(page), Files.readString(further), results),
        further,
        FigureTables.updateFurther(Files.readString(further), results),
        studies,
        FigureTables.updateStudies(Files.readString(studies), results),
        readme,
        new MarkedPage(Files.readString(readme))
            .with("headlines", Headlines.render(results))
            .text());
  }

  /** Rewrites all files. */
  static void update(Checkout checkout) throws IOException {
    for (Map.Entry<Path, String> file : render(checkout).entrySet()) {
      Files.writeString(file.getKey(), file.getValue());
    }
    System.out.println("updated " + String.join(", ", PAGE, FURTHER, STUDIES, README));
  }
}
