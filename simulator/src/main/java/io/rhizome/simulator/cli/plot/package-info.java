// SPDX-License-Identifier: Apache-2.0
/**
 * Writes HTML pages with plots as inline SVG. Depends only on the JDK. Start reading at {@link
 * io.rhizome.simulator.cli.plot.HtmlPage}.
 */
@NullMarked
package io.rhizome.simulator.cli.plot;

import org.jspecify.annotations.NullMarked;
