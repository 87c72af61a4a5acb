// SPDX-License-Identifier: Apache-2.0
/**
 * Real programs for the sources and sinks of pipelines: Mosquitto, MediaMTX and {@code ffmpeg}.
 * Start reading at {@link io.rhizome.it.sources.ProgramHost}.
 */
@NullMarked
package io.rhizome.it.sources;

import org.jspecify.annotations.NullMarked;
