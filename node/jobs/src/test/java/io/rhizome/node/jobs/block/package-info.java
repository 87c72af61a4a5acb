// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.jobs.block;

import org.jspecify.annotations.NullMarked;
