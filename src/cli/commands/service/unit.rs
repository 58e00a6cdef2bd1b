//! The text of a service's unit.

use std::path::Path;
use std::time::Duration;

use super::environment::quoted;

/// The unit for a machine. The one for a user has fewer lines.
const UNIT: &str = include_str!("../../../../contrib/leasehold-worker.service");
/// The comments after this line also apply to a written unit of a machine.
const BEFORE_RESTRICTIONS: &str = "Delegate=yes";
/// What only the service of a machine has.
const OF_MACHINE: [&str; 11] = [
    "#",
    "User=",
    "Group=",
    "UMask=",
    "After=",
    "Wants=",
    "StateDirectory",
    "WorkingDirectory=",
    "Environment",
    "NoNewPrivileges=",
    "Protect",
];

/// What differs between units.
pub(super) struct Unit<'a> {
    pub is_system: bool,
    pub program: &'a Path,
    /// The options of `leasehold worker`.
    pub options: &'a [String],
    /// The file with the variables.
    pub environment: &'a Path,
    pub drain: Duration,
}

impl Unit<'_> {
    pub fn text(&self) -> String {
        let options = self.options.iter().map(|word| as_word(word)).collect::<Vec<_>>().join(" ");
        let program = as_word(&self.program.display().to_string()).replace("$$", "$");
        let environment = self.environment.display().to_string().replace('%', "%%");
        let stop = self.drain.as_secs().max(30) + 30;
        let (mut unit, mut keeps_comments) = (String::new(), false);
        for line in UNIT.lines() {
            keeps_comments |= line == BEFORE_RESTRICTIONS;
            match line {
                _ if line.starts_with('#') && !keeps_comments => {}
                _ if !self.is_system && OF_MACHINE.iter().any(|start| line.starts_with(start)) => {}
                "WantedBy=multi-user.target" if !self.is_system => {
                    unit += "WantedBy=default.target\n";
                }
                "TimeoutStopSec=60s" => unit += &format!("TimeoutStopSec={stop}s\n"),
                line if line.starts_with("ExecStart=") => {
                    let command = format!("{program} worker {options}");
                    let command = command.trim_end();
                    unit += &format!("EnvironmentFile={environment}\nExecStart={command}\n");
                }
                // No two empty lines where something was left out.
                "" if unit.is_empty() || unit.ends_with("\n\n") => {}
                line => unit += &format!("{line}\n"),
            }
        }
        unit
    }
}

/// A word of a command line, in which systemd replaces `%` and `$`.
fn as_word(word: &str) -> String {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"/_.,:=@+-".contains(&byte);
    match !word.is_empty() && word.bytes().all(is_plain) {
        true => word.to_owned(),
        false => quoted(word).replace('%', "%%").replace('$', "$$").replace('\n', r"\n"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The settings that set or imply `NoNewPrivileges=yes`, according to systemd.exec(5) of systemd 252.
    const FORBID_SUDO: &str = "NoNewPrivileges DynamicUser LockPersonality MemoryDenyWriteExecute PrivateDevices \
        ProtectClock ProtectHostname ProtectKernelLogs ProtectKernelModules ProtectKernelTunables RestrictAddressFamilies \
        RestrictNamespaces RestrictRealtime RestrictSUIDSGID SystemCallArchitectures SystemCallFilter SystemCallLog";

    fn written(is_system: bool) -> String {
        let (program, environment) = (Path::new("/bin/leasehold"), Path::new("/etc/worker.env"));
        Unit { is_system, program, options: &[], environment, drain: Duration::ZERO }.text()
    }

    fn forbidding_sudo(unit: &str) -> Vec<&str> {
        let names = unit.lines().filter_map(|line| Some(line.split_once('=')?.0));
        names.filter(|name| FORBID_SUDO.split(' ').any(|known| known == *name)).collect()
    }

    #[test]
    fn the_advice_on_sudo_covers_every_setting_that_forbids_it() {
        for unit in [UNIT, &written(true)] {
            let paragraph = unit.split("\n\n").find(|part| part.contains("sudo")).unwrap();
            let settings: Vec<&str> = paragraph.lines().filter(|l| !l.starts_with('#')).collect();
            let names = forbidding_sudo(unit);
            assert!(paragraph.contains("turn off all"), "{paragraph}");
            assert_eq!(settings, names.iter().map(|n| format!("{n}=yes")).collect::<Vec<_>>());
            let drop_in: String = names.iter().map(|name| format!("{name}=no\n")).collect();
            assert!(include_str!("../../../../contrib/README.md").contains(&drop_in), "{drop_in}");
        }
    }

    #[test]
    fn the_unit_of_a_user_permits_sudo() {
        let unit = written(false);
        assert!(forbidding_sudo(&unit).is_empty() && !unit.contains('#'), "{unit}");
    }
}
