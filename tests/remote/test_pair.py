"""The other tests prove nothing if the hosts share more than real ones do, or if the link cannot fail."""

from link import DOWN, UP
from pair import BOX, LAPTOP, LINK, SSHD, team
from support import PairTest


class FixtureTest(PairTest):
    def test_the_hosts_share_no_user_file_or_port(self):
        for host, port in (LAPTOP, LINK[1]), (BOX, SSHD[1]):
            self.assertEqual(host.output("echo $(id -u) $(ls -A /home)"), f"{host.uid} {host.user}")
            self.assertEqual(host.output("ss -Hltn | awk '{ print $4 }'"), f"127.0.0.1:{port}")
            host.run(f"test ! -e {team.ROOT} && mkdir /tmp/own /var/tmp/own /dev/shm/own")
        self.assertEqual(LAPTOP.output("ssh box 'echo $(id -un) $(uname -n) $(ls /home)'"), "bob box bob")

    def test_each_fault_stops_ssh_until_the_link_is_restored(self):
        for fault, message in (self.link.cut, "refused"), (self.link.black_hole, "timed out"):
            fault()
            self.assertIn(message, LAPTOP.run("ssh -o ConnectTimeout=1 box true", code=255).stderr)
            self.link.restore()
            LAPTOP.run("ssh box true")
        for way in UP, DOWN:
            before = self.link.bytes[way]
            self.link.cut_after(100_000, way)
            LAPTOP.run("head -c 1M /dev/zero | ssh box cat >/dev/null", code=255)
            self.assertEqual(self.link.bytes[way] - before, 100_000)
            self.link.restore()
