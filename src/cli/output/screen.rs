//! A full-screen view that is redrawn in place.

use leasehold::internal::os::is_foreground;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::stdio::{stdin, stdout};
use rustix::termios::{self, LocalModes, OptionalActions, SpecialCodeIndex, Termios};
use unicode_width::UnicodeWidthChar;

use super::{out, text};
use crate::cli::user::user;

/// The alternate screen, without a cursor and without wrapping.
pub(crate) const ENTER: &str = "\u{1b}[?1049h\u{1b}[?25l\u{1b}[?7l";
pub(crate) const LEAVE: &str = "\u{1b}[?7h\u{1b}[?25h\u{1b}[?1049l";
const DEFAULT_SIZE: (usize, usize) = (80, 24);

/// Puts the terminal into a mode that reads single keys without an echo, and restores the earlier mode when dropped.
pub(crate) struct Keys(Option<Termios>);

impl Keys {
    pub(crate) fn silence() -> Keys {
        // After `bg`, this stops the job until it is in the foreground. Before that, the modes are those of the shell's prompt.
        let _ = termios::tcdrain(stdout());
        let modes = termios::tcgetattr(stdin()).ok();
        if let Some(mut silent) = modes.clone() {
            silent.local_modes -= LocalModes::ECHO | LocalModes::ICANON;
            silent.special_codes[SpecialCodeIndex::VMIN] = 1;
            let _ = termios::tcsetattr(stdin(), OptionalActions::Now, &silent);
        }
        Keys(modes)
    }

    /// The next key that was pressed. It does not wait.
    pub(crate) fn next(&self) -> Option<u8> {
        self.0.as_ref()?;
        let (mut polled, mut key) = ([PollFd::from_borrowed_fd(stdin(), PollFlags::IN)], [0]);
        let is_ready = poll(&mut polled, Some(&Timespec::default())) == Ok(1);
        (is_ready && rustix::io::read(stdin(), &mut key) == Ok(1)).then_some(key[0])
    }
}

impl Drop for Keys {
    fn drop(&mut self) {
        if let Some(modes) = &self.0 {
            let _ = termios::tcsetattr(stdin(), OptionalActions::Now, modes);
        }
    }
}

/// Overwrites the last row of the screen.
pub(crate) fn footer(text: &str) -> String {
    format!("\u{1b}[999;1H{text}\u{1b}[K")
}

/// Dropping it restores the terminal.
pub(crate) struct Screen {
    pub keys: Keys,
    size: (usize, usize),
    rows: Vec<String>,
}

impl Screen {
    /// A background job would draw over the prompt.
    pub(crate) fn is_available() -> bool {
        is_foreground(stdout()) == Some(true) && !text::is_dumb_terminal()
    }

    /// How many lines fit above the footer.
    pub(crate) fn lines() -> usize {
        let (_, height) = size();
        height - 1
    }

    pub(crate) fn enter() -> Screen {
        let keys = Keys::silence();
        user().hand_over_keys();
        let _ = out::write(ENTER);
        Screen { keys, size: (0, 0), rows: Vec::new() }
    }

    /// Makes the next [`Screen::draw`] write every row.
    pub(crate) fn forget(&mut self) {
        self.rows.clear();
    }

    /// Overwrites only the rows that have changed, so that nothing flickers.
    pub(crate) fn draw(&mut self, text: &str, footer: &str) {
        let (width, height) = size();
        if std::mem::replace(&mut self.size, (width, height)) != self.size {
            self.rows.clear();
        }
        let lines = text.lines().chain(std::iter::repeat("")).take(height - 1).chain([footer]);
        let rows: Vec<String> = lines.map(|line| row(line, width)).collect();
        let changed = rows.iter().enumerate().filter(|(at, row)| self.rows.get(*at) != Some(row));
        let _ = out::write(
            &changed.map(|(at, row)| format!("\u{1b}[{};1H{row}", at + 1)).collect::<String>(),
        );
        self.rows = rows;
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        let _ = out::write(LEAVE);
    }
}

/// The columns and the lines of the terminal.
fn size() -> (usize, usize) {
    let size = termios::tcgetwinsize(stdout()).ok().filter(|it| it.ws_col > 0 && it.ws_row > 0);
    size.map_or(DEFAULT_SIZE, |it| (it.ws_col.into(), it.ws_row.into()))
}

/// A line that fills a row: it is cut, or erases the rest. Its only escape sequences are colours.
fn row(line: &str, width: usize) -> String {
    let (mut used, mut cut_at, mut is_in_colour) = (0, 0, false);
    for (at, c) in line.char_indices() {
        if is_in_colour || c == '\u{1b}' {
            is_in_colour = c != 'm';
            continue;
        }
        if used < width {
            cut_at = at;
        }
        used += c.width().unwrap_or(0);
        if used > width {
            return format!("{}\u{1b}[K…\u{1b}[0m", &line[..cut_at]);
        }
    }
    // In the last column, erasing would take the last character too.
    if used < width { format!("{line}\u{1b}[K") } else { line.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn colours_take_no_columns() {
        assert_eq!(row("\u{1b}[1mabc\u{1b}[0m", 3), "\u{1b}[1mabc\u{1b}[0m");
        assert_eq!(row("\u{1b}[1m漢字漢\u{1b}[0m", 4), "\u{1b}[1m漢\u{1b}[K…\u{1b}[0m");
    }
}
