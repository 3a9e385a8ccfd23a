"""The harness must not let a fault pass."""

import os
import unittest
from contextlib import contextmanager
from unittest import mock

from harness.figures import Broken, Figures
from harness.network import Folder, Node, Plan, until
from harness.scenes import ScenePlan, Tier, modules_in, scenes_of


class HarnessTests(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(Folder("harness"))

    def node(self, when_stopped, then="while :; do sleep 0.05; done"):
        node = Node("sh", Plan("anna", "DE"), self.folder.path, 0)
        node.log.unlink(missing_ok=True)
        node.start("-c", f"ulimit -c 0; trap '{when_stopped}' TERM; echo ready; {then}")
        until(60, node.last_words, "it is ready")
        return node

    def test_only_a_clean_stop_passes(self):
        self.node("exit 0").stop()
        self.assertRaisesRegex(Broken, "status 3 ", self.node("exit 3").stop)
        self.assertRaisesRegex(Broken, "status -4 ", self.node("kill -ILL $$").stop)
        with mock.patch("harness.network.STOP_TIMEOUT", 0.1):
            self.assertRaisesRegex(Broken, "hangs", self.node("").stop)

    def test_only_a_node_that_is_still_starting_may_lack_its_handler(self):
        self.node("-").stop()
        node = self.node("-")
        with mock.patch("harness.console.value_at", return_value={}):
            self.assertTrue(node.is_up())
        self.assertRaisesRegex(Broken, "status -15 ", node.stop)

    def test_an_earlier_crash_is_noticed(self):
        for end in Node.stop, Node.kill:
            node = self.node("exit 0", then="kill -ILL $$")
            os.waitid(os.P_PID, node.pid, os.WEXITED | os.WNOWAIT)
            self.assertRaisesRegex(Broken, "status -4 ", end, node)

    def test_a_scene_fails_if_a_node_crashes_after_its_last_part(self):
        @contextmanager
        def setup(*_):
            yield (node := self.node("exit 3"))
            node.stop()

        figures = Figures()
        ScenePlan("scene", setup, {"part": Node.check_running}).play(["part"], "", self.folder, figures)
        self.assertFalse(figures.holds)

    def test_the_name_of_a_scene_chooses_all_its_parts_and_no_others(self):
        for test in modules_in("tests"):
            scenes = scenes_of("tests", test)
            for scene in scenes:
                chosen = [part for each in scenes for part in each.chosen([scene.name], Tier.ALWAYS)]
                self.assertEqual(chosen, list(scene.parts), test)

    def test_long_tests_and_benchmarks_can_be_loaded(self):
        for folder in "long_tests", "benchmarks":
            for name in modules_in(folder):
                self.assertTrue(scenes_of(folder, name))


if __name__ == "__main__":
    unittest.main()
