//! A client for the page of `watch` and its lab, which sends the same requests as a browser.

use std::io::{Read, Write};
use std::net::TcpStream;

use serde_json::{Value as Json, json};

use crate::sandbox::Job;

pub struct Page {
    address: String,
    token: String,
}

impl Page {
    /// Waits until `watch` has printed the address of its page. `None` if it exits first.
    pub fn of(job: &mut Job) -> Option<Page> {
        job.wait_for(|text| {
            let (_, rest) = text.split_once("The page is at http://")?;
            let (address, token) = rest.split_once(' ')?.0.split_once("/?token=")?;
            Some(Page { address: address.to_owned(), token: token.to_owned() })
        })
    }

    /// What the page shows.
    pub fn state(&self) -> Json {
        self.request("GET", "/state", &Json::Null)
    }

    /// The page's state, if the current round is over.
    pub fn final_state(&self) -> Option<Json> {
        let state = self.state();
        (state["doing"].is_null() && state["kind"].is_string()).then_some(state)
    }

    /// The experiment that the lab opens with, once the stage is built.
    pub fn first_experiment(&self) -> Option<Json> {
        let mut state = self.request("POST", "/lab/state", &Json::Null);
        (state["builds"].as_u64()? > 0).then(|| state["first"].take())
    }

    /// The experiment of a scenario.
    pub fn read(&self, scenario: &str) -> Json {
        self.request("POST", "/lab/read", &json!(scenario))
    }

    /// Runs an experiment in the lab, and returns the result.
    pub fn run(&self, experiment: &Json) -> Json {
        self.request("POST", "/lab/ask", &json!({"run": experiment}))
    }

    /// The answer as JSON, or an error's text as a string.
    fn request(&self, method: &str, path: &str, body: &Json) -> Json {
        let Page { address, token } = self;
        let body = if method == "GET" { String::new() } else { body.to_string() };
        let mut answer = String::new();
        let sent = TcpStream::connect(address).and_then(|mut stream| {
            write!(
                stream,
                "{method} {path} HTTP/1.1\r\nHost: {address}\r\nOrigin: http://{address}\r\n\
                 X-Token: {token}\r\nContent-Length: {}\r\n\r\n{body}",
                body.len()
            )?;
            stream.read_to_string(&mut answer)
        });
        let body = sent.map_or("", |_| answer.split_once("\r\n\r\n").unwrap_or_default().1);
        serde_json::from_str(body).unwrap_or_else(|_| json!(body))
    }
}
