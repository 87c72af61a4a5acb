// SPDX-License-Identifier: Apache-2.0
/**
 * The two helpers of all {@code *FuzzTest} classes, and those tests for the parsers of the modules
 * that the daemon uses. Start with {@link io.rhizome.node.fuzz.ParserContract}.
 *
 * <p>A test checks on mutated inputs that its parser returns or refuses in linear time and memory.
 * After you change a parser, also run that check under Jazzer, which is guided by coverage. Run the
 * test once, so that it writes its valid inputs. Put the jars of {@code
 * com.code-intelligence:jazzer:0.30.0}, {@code jazzer-api} and {@code assertj-core} from Maven
 * Central into {@code target/jazzer} of the test's module. Then run this in that module, and turn
 * each finding into a unit test:
 *
 * <pre>
 * tests=target/test-classes:../base/target/test-classes:../serving/target/test-classes
 * java -cp "target/jazzer/*:$tests:../daemon/target/rhizome/lib/*" \
 *   com.code_intelligence.jazzer.Jazzer \
 *   --target_class=io.rhizome.node.models.OnnxFileFuzzTest \
 *   -max_total_time=600 target/fuzz/OnnxFileFuzzTest
 * </pre>
 */
@NullMarked
package io.rhizome.node.fuzz;

import org.jspecify.annotations.NullMarked;
